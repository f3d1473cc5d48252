package s3

import (
	"net/http"
	"net/http/httptest"

	"github.com/versity/versitygw/s3api/controllers"
)

// Requests returns an unsigned request for every route, with the given names.
func Requests(endpoint, name, key string) (all []*http.Request) {
	for _, r := range new(Gateway).offered(controllers.S3ApiController{}) {
		path := map[level]string{service: "/", bucket: "/" + name, object: "/" + name + "/" + key}[r.at]
		request := httptest.NewRequest(r.method, endpoint+path+"?"+r.part, http.NoBody)
		if request.RequestURI = ""; r.copies {
			request.Header.Set("X-Amz-Copy-Source", name+"/"+key)
		}
		all = append(all, request)
	}
	return all
}
