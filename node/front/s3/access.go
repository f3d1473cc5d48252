package s3

import (
	"context"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"

	"grapevine/services/social"
	"grapevine/store"
)

// iamService resolves access keys to accounts for the library, which identifies an account by its
// id.
type iamService struct{ g *Gateway }

var errNoAccounts = s3err.GetAPIError(s3err.ErrAdminMethodNotSupported)

// GetUserAccount implements auth.IAMService.
func (k iamService) GetUserAccount(access string) (auth.Account, error) {
	ctx, cancel := k.g.begin()
	defer cancel()
	user, secret, err := k.g.cfg.Objects.Authenticate(ctx, access)
	if social.KindOf(err) == social.NotFound {
		return auth.Account{}, auth.ErrNoSuchUser
	}
	return auth.Account{Access: user, Secret: secret, Role: auth.RoleUserPlus}, k.g.s3Error(err, "", "")
}

// ResolveAccounts implements auth.IAMService: it returns the ids in a policy that cannot be
// accounts.
func (iamService) ResolveAccounts(ids []string) ([]string, error) {
	missing := []string{}
	for _, id := range ids {
		if _, ok := social.SlotOf(id); !ok {
			missing = append(missing, id)
		}
	}
	return missing, nil
}

func (iamService) CreateAccount(auth.Account) error                  { return errNoAccounts }
func (iamService) UpdateUserAccount(string, auth.MutableProps) error { return errNoAccounts }
func (iamService) DeleteUserAccount(string) error                    { return errNoAccounts }
func (iamService) ListUserAccounts() ([]auth.Account, error)         { return nil, errNoAccounts }
func (iamService) Shutdown() error                                   { return nil }

// requestTime is the timeout of a request, excluding the transfer of content.
const requestTime = 30 * time.Second

// begin returns the context of a request's reads.
func (g *Gateway) begin() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(g.ctx, requestTime)
	return store.WithRequest(ctx, &store.Request{}), cancel
}

// allowOwner lets the owner of a bucket do everything in it, regardless of its policy. The library
// would then let the owner copy from anywhere, so the source is checked here.
func (g *Gateway) allowOwner(r route) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		account, _ := utils.ContextKeyAccount.Get(ctx).(auth.Account)
		acl, _ := utils.ContextKeyParsedAcl.Get(ctx).(auth.ACL)
		if r.copies {
			if err := g.authorizeCopy(ctx, account); err != nil {
				return err
			}
		}
		if account.Access != "" && account.Access == acl.Owner {
			account.Role = auth.RoleAdmin
			utils.ContextKeyAccount.Set(ctx, account)
		}
		return nil
	}
}

// access describes the caller and the bucket of a request to the library.
func (g *Gateway) access(ctx fiber.Ctx, level auth.Permission) auth.AccessOptions {
	account, _ := utils.ContextKeyAccount.Get(ctx).(auth.Account)
	acl, _ := utils.ContextKeyParsedAcl.Get(ctx).(auth.ACL)
	return auth.AccessOptions{Acl: acl, AclPermission: level, Acc: account, Bucket: ctx.Params("bucket"), Iam: iamService{g}}
}

// authorize checks that the caller may perform an action on the request's target.
func (g *Gateway) authorize(ctx fiber.Ctx, action auth.Action, level auth.Permission) error {
	name, key := target(ctx)
	if utils.ContextKeyPublicBucket.IsSet(ctx) {
		return auth.VerifyPublicAccess(ctx, g, []auth.Action{action}, level, name, key)
	}
	options := g.access(ctx, level)
	options.Object, options.Actions = key, []auth.Action{action}
	return auth.VerifyAccess(ctx, g, options)
}

// signer returns the account that an access key belongs to.
func (g *Gateway) signer(access string) (auth.Account, error) {
	account, err := iamService{g}.GetUserAccount(access)
	if errors.Is(err, auth.ErrNoSuchUser) {
		err = s3err.GetInvalidAccessKeyIdErr(access)
	}
	return account, err
}

// authorizeCopy checks whether an account may read the source of a copy.
func (g *Gateway) authorizeCopy(ctx fiber.Ctx, account auth.Account) error {
	name, key, _, err := backend.ParseCopySource(copySource(ctx))
	if err != nil {
		return err
	}
	b, err := g.bucket(ctx.RequestCtx(), name)
	if err != nil || b.Owner == account.Access {
		return err
	}
	return auth.VerifyAccess(ctx, g, auth.AccessOptions{
		Acl: ownersOnly(b), AclPermission: auth.PermissionRead, Acc: account,
		Bucket: name, Object: key, Actions: []auth.Action{auth.GetObjectAction}, Iam: iamService{g},
	})
}

// ownersOnly is the ACL of every bucket as the library sees it. Policies grant access to others.
func ownersOnly(b social.Bucket) auth.ACL {
	return auth.ACL{Owner: b.Owner, Grantees: []auth.Grantee{
		{Access: b.Owner, Permission: auth.PermissionFullControl, Type: types.TypeCanonicalUser},
	}}
}

// GetBucketAcl implements backend.Backend.
func (g *Gateway) GetBucketAcl(ctx context.Context, in *s3.GetBucketAclInput) ([]byte, error) {
	b, err := g.bucket(ctx, *in.Bucket)
	if err != nil {
		return nil, err
	}
	return json.Marshal(ownersOnly(b))
}

// bucketKey is the key under which a request caches a bucket that it has looked up.
type bucketKey string

// bucket returns the bucket with a name. The library looks it up several times in one request.
func (g *Gateway) bucket(ctx context.Context, name string) (social.Bucket, error) {
	if b, ok := ctx.Value(bucketKey(name)).(social.Bucket); ok {
		return b, nil
	}
	reads, cancel := g.begin()
	defer cancel()
	b, err := g.cfg.Objects.Bucket(reads, name)
	if err != nil {
		return b, g.s3Error(err, name, "")
	}
	if request, ok := ctx.(*fasthttp.RequestCtx); ok {
		request.SetUserValue(bucketKey(name), b)
	}
	return b, nil
}

// verifyLink checks presigned URLs that use Signature Version 2, which the library does not
// support. Such a URL is signed like a request whose date is the URL's expiry.
func (g *Gateway) verifyLink(stream bool) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		if utils.ContextKeyPublicBucket.IsSet(ctx) || !utils.IsPresignedURLAuthV2(ctx) {
			return nil
		}
		access, signature, expires := ctx.Query("AWSAccessKeyId"), ctx.Query("Signature"), ctx.Query("Expires")
		until, err := strconv.ParseInt(expires, 10, 64)
		if err != nil {
			return s3err.GetAPIError(s3err.ErrAccessDenied)
		}
		if now := time.Now(); now.Unix() > until {
			return s3err.GetExpiredPresignedURLError(0, time.Unix(until, 0).UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
		}
		account, err := g.signer(access)
		if err != nil {
			return err
		}
		at, err := url.ParseRequestURI(string(ctx.Request().Header.RequestURI()))
		if err != nil {
			return s3err.GetAPIError(s3err.ErrBadRequest)
		}
		signed := http.Request{Method: ctx.Method(), URL: at, Host: string(ctx.Request().Host()), Header: http.Header{}}
		for name, value := range ctx.Request().Header.All() {
			signed.Header.Add(string(name), string(value))
		}
		signed.Header.Set("Date", expires)
		inQuery := http.Header{} // with the values of all spellings of a name, since any of them may take effect
		for name, value := range ctx.Request().URI().QueryArgs().All() {
			if strings.HasPrefix(strings.ToLower(string(name)), "x-amz-") {
				inQuery.Add(string(name), string(value))
			}
		}
		maps.Copy(signed.Header, inQuery)
		want := signer.SignV2(signed, access, account.Secret, false).Header.Get("Authorization")
		if !hmac.Equal([]byte(want), []byte("AWS "+access+":"+signature)) {
			return s3err.GetSignatureDoesNotMatchErr(access, "", signature, "", "", "")
		}
		utils.ContextKeyAuthenticated.Set(ctx, true)
		utils.ContextKeyAccount.Set(ctx, account)
		if stream {
			utils.ContextKeyBodyReader.Set(ctx, ctx.Request().BodyStream())
		}
		return nil
	}
}
