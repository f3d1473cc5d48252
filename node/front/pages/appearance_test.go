package pages_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestALogoAloneReplacesEveryDefaultIconAlsoForMembersOnly(t *testing.T) {
	withSite(t, nil, func(s *site) {
		ctx := s.t.Context()
		var file bytes.Buffer
		if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, 90, 30))); err != nil {
			s.t.Fatal(err)
		}
		s.get(found, "/apple-touch-icon.png").header("Location", "/pages/icon-192.png")
		c := must(s.operator.SetCommunityImage(ctx, client.CommunityLogo, bytes.NewReader(file.Bytes())))
		must(s.operator.ChangeSettings(ctx, social.SettingsPatch{MembersOnly: new(true)}))
		s.settle()

		own := c.Logo.URL + "?icon="
		for _, path := range []string{"/", "/about"} {
			s.get(ok, path).lacks("icon.svg", "/pages/icon-").
				has(`rel="icon" href="`+own+`tab"`, `touch-icon" href="`+own+`small"`, origin+own+"large")
		}
		s.get(ok, "/about").has(`src="` + own + `heading"`)
		s.get(found, "/favicon.ico").header("Location", own+"tab")
		s.get(found, "/apple-touch-icon.png").header("Location", own+"small")

		type icon struct{ Src, Sizes, Size, Purpose string }
		var lists struct{ Icons, Icon []icon }
		for _, path := range []string{"/manifest.webmanifest", "/api/v2/instance"} {
			if err := json.Unmarshal([]byte(s.get(ok, path).lacks("/pages/icon-").text), &lists); err != nil {
				s.t.Fatal(err)
			}
		}
		var got []string
		for _, each := range append(lists.Icons, lists.Icon...) {
			m := must(png.DecodeConfig(strings.NewReader(s.get(ok, strings.TrimPrefix(each.Src, origin)).text)))
			if size := fmt.Sprint(m.Width, "x", m.Height); size != each.Sizes+each.Size {
				s.t.Errorf("%+v has the size %s", each, size)
			}
			got = append(got, fmt.Sprint(m.Width, each.Purpose))
		}
		if want := "192 512 512maskable 96 192 512"; strings.Join(got, " ") != want {
			s.t.Errorf("the manifest and the instance have the icons %v, want %s", got, want)
		}

		icons := must(s.operator.SetCommunityImage(ctx, client.CommunityIcon, &file))
		s.settle()
		s.get(ok, "/about").has(own+"heading", icons.Icon.ID+"/original?icon=tab")
		s.get(http.StatusUnprocessableEntity, own+"huge").has("maskable")
	})
}
