package s3

import (
	"bytes"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"

	"grapevine/services/social"
)

// The structs of S3's requests and replies have a field for each algorithm, such as
// ChecksumCRC32, and some have ChecksumType.
const checksumField = "Checksum"

// algorithms are the checksum algorithms that a request may use.
var algorithms = types.ChecksumAlgorithm("").Values()

// requestChecksum returns the checksum in a request's headers or body, if any.
func requestChecksum(in any) (algorithm, sum string) {
	v := reflect.Indirect(reflect.ValueOf(in))
	for _, a := range algorithms {
		if f := v.FieldByName(checksumField + string(a)); f.IsValid() && !f.IsNil() {
			return string(a), f.Elem().String()
		}
	}
	return "", ""
}

// setChecksum sets the checksum fields of the reply that out points to.
func setChecksum(out any, c social.Checksum) {
	if c.Value == "" {
		return
	}
	v := reflect.ValueOf(out).Elem()
	if f := v.FieldByName(checksumField + c.Algorithm); f.IsValid() {
		f.Set(reflect.ValueOf(&c.Value))
	}
	switch f := v.FieldByName(checksumField + "Type"); {
	case !f.IsValid():
	case f.Kind() == reflect.Pointer:
		kind := types.ChecksumType(c.Type)
		f.Set(reflect.ValueOf(&kind))
	default:
		f.SetString(c.Type)
	}
}

// checksumReader returns a reader that verifies the body of a request against its checksum, if it
// has one, and a function that returns the checksum once the body has been read. The default
// algorithm is the same as in S3.
func checksumReader(r io.Reader, in any, algorithm string) (io.Reader, func() social.Checksum, error) {
	whole := string(types.ChecksumTypeFullObject)
	if trailer, ok := r.(middlewares.ChecksumReader); ok && trailer.Algorithm() != "" { // it checks itself
		return r, func() social.Checksum {
			return social.Checksum{Algorithm: strings.ToUpper(trailer.Algorithm()), Type: whole, Value: trailer.Checksum()}
		}, nil
	}
	a, sum := requestChecksum(in)
	if a == "" {
		a = algorithm
	}
	if a == "" {
		a = string(types.ChecksumAlgorithmCrc64nvme)
	}
	checking, err := utils.NewHashReader(r, sum, utils.HashType(strings.ToLower(a)))
	if err != nil {
		return nil, nil, err
	}
	return checking, func() social.Checksum { return social.Checksum{Algorithm: a, Type: whole, Value: checking.Sum()} }, nil
}

// combineChecksums computes the checksum of an object from those of its parts, if they can be
// combined. The result covers either the whole content or the checksums of the parts.
func combineChecksums(kind string, parts []social.Part) (social.Checksum, error) {
	first := parts[0].Checksum
	algorithm := types.ChecksumAlgorithm(first.Algorithm)
	if kind == "" {
		kind = string(types.ChecksumTypeFullObject)
		if !utils.IsChecksumComposable(algorithm) {
			return social.Checksum{}, nil
		}
	}
	for _, p := range parts {
		if p.Checksum.Algorithm != first.Algorithm || p.Checksum.Value == "" {
			return social.Checksum{}, nil
		}
	}
	c := social.Checksum{Algorithm: first.Algorithm, Type: kind}
	if kind == string(types.ChecksumTypeComposite) {
		all, err := utils.NewCompositeChecksumReader(utils.HashType(strings.ToLower(first.Algorithm)))
		if err != nil {
			return c, err
		}
		for _, p := range parts {
			if err := all.Process(p.Checksum.Value); err != nil {
				return c, err
			}
		}
		c.Value = fmt.Sprintf("%s-%d", all.Sum(), len(parts))
		return c, nil
	}
	c.Value = first.Value
	for _, p := range parts[1:] {
		var err error
		if c.Value, err = utils.AddCRCChecksum(algorithm, c.Value, p.Checksum.Value, p.Size); err != nil {
			return c, err
		}
	}
	return c, nil
}

// verifyChecksum returns an error if a request has a checksum of the whole object that differs from
// c.
func verifyChecksum(in any, c social.Checksum) error {
	bare, _, _ := strings.Cut(c.Value, "-") // without the number of parts
	switch algorithm, sum := requestChecksum(in); {
	case sum == "":
	case algorithm != c.Algorithm:
		return invalid("x-amz-checksum-%s cannot be verified: specify its algorithm when you create the upload.", strings.ToLower(algorithm))
	case sum != c.Value && sum != bare:
		return s3err.GetChecksumBadDigestErr(types.ChecksumAlgorithm(algorithm))
	}
	return nil
}

// verifyMD5 checks a short body against Content-MD5 only. It is for requests that complete an
// upload, whose other checksums refer to the object.
func verifyMD5(ctx fiber.Ctx) error {
	r, err := utils.NewHashReader(bytes.NewReader(ctx.BodyRaw()), ctx.Get("Content-Md5"), utils.HashTypeContentMD5)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	return err
}
