package s3

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"

	"grapevine/services/platform/schema"
)

// The elements that policy statements may have. The library would accept others and ignore them, so
// that a statement could allow more, or deny less, than it says.
var (
	statementMembers = []string{"Sid", "Effect", "Principal", "Action", "Resource", "Condition"}
	conditionKeys    = []string{
		"aws:SourceIp", "aws:CurrentTime", "aws:EpochTime", "aws:SecureTransport", "aws:UserAgent", "aws:Referer",
		"s3:prefix", "s3:delimiter", "s3:max-keys", "s3:x-amz-acl", "s3:VersionId",
	}
)

// policy is the part of a bucket policy that this package inspects.
type policy struct {
	Version   string `json:",omitempty"`
	Statement []map[string]json.RawMessage
}

// checkPolicy rejects a policy with an element that would have no effect, and names the element.
// The library finds all other errors.
func checkPolicy(document []byte) error {
	var p policy
	_ = json.Unmarshal(document, &p)
	for _, statement := range p.Statement {
		for member, content := range statement {
			if !among(statementMembers, member) {
				return malformedPolicy(member, statementMembers)
			}
			var operators map[string]map[string]any
			if strings.EqualFold(member, "Condition") {
				_ = json.Unmarshal(content, &operators)
			}
			for _, keys := range operators {
				for key := range keys {
					if !among(conditionKeys, key) {
						return malformedPolicy("the condition key "+key, conditionKeys)
					}
				}
			}
		}
	}
	return nil
}

func among(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}

func malformedPolicy(what string, offered []string) error {
	return s3err.APIError{
		Code: "MalformedPolicy", HTTPStatusCode: http.StatusBadRequest,
		Description: fmt.Sprintf("Grapevine does not support %s in policies. Use %s.", what, strings.Join(offered, ", ")),
	}
}

// GetBucketPolicy implements backend.Backend. When the library calls it to authorize a read of
// something public, the ACL is added as a statement. So a Deny still wins, as in S3.
func (g *Gateway) GetBucketPolicy(request context.Context, name string) ([]byte, error) {
	b, err := g.bucket(request, name)
	if err != nil {
		return nil, err
	}
	public, err := g.readsPublic(request, name, b)
	switch {
	case err != nil:
		return nil, err
	case !public && b.Policy == nil:
		return nil, s3err.GetAPIError(s3err.ErrNoSuchBucketPolicy)
	case !public:
		return b.Policy, nil
	}
	var p policy
	if b.Policy != nil {
		if err := json.Unmarshal(b.Policy, &p); err != nil {
			return nil, g.s3Error(err, name, "")
		}
	}
	actions := fmt.Appendf(nil, "%q", readOf(request).action)
	if readOf(request).action == auth.GetObjectAttributesAction { // which needs both
		actions = fmt.Appendf(nil, "[%s, %q]", actions, auth.GetObjectAction)
	}
	p.Statement = append(p.Statement, map[string]json.RawMessage{
		"Effect": []byte(`"Allow"`), "Principal": []byte(`"*"`), "Action": actions,
		"Resource": fmt.Appendf(nil, `["%[1]s", "%[1]s/*"]`, auth.ResourceArnPrefix+name),
	})
	return json.Marshal(p)
}

// PutBucketPolicy implements backend.Backend.
func (g *Gateway) PutBucketPolicy(request context.Context, name string, policy []byte) error {
	return g.set(request, name, schema.FieldBucketPolicy, policy)
}

// DeleteBucketPolicy implements backend.Backend.
func (g *Gateway) DeleteBucketPolicy(request context.Context, name string) error {
	return g.set(request, name, schema.FieldBucketPolicy, nil)
}
