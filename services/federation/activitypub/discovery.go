package activitypub

import (
	"bytes"
	"encoding/xml"
	"mime"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// FingerURL returns the URL at which a host-meta document (RFC 6415) says to ask for a resource, or "".
func FingerURL(hostMeta []byte, resource string) string {
	var document struct {
		Links []struct {
			Rel      string `xml:"rel,attr"`
			Template string `xml:"template,attr"`
		} `xml:"Link"`
	}
	_ = xml.Unmarshal(hostMeta, &document) // then it has no link
	for _, link := range document.Links {
		if target := strings.ReplaceAll(link.Template, "{uri}", url.QueryEscape(resource)); link.Rel == "lrdd" && Host(target) != "" {
			return target
		}
	}
	return ""
}

var (
	headerLink    = regexp.MustCompile(`<([^<>]*)>((?:[^,"]|"(?:[^"\\]|\\.)*")*)`)
	linkParameter = regexp.MustCompile(`;\s*(\w+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;\s]*))`)
)

// Alternate returns the URL of the ActivityPub object that the page at base stands for, or "". The page names it
// in its Link header, or in a link element.
func Alternate(base, linkHeader, contentType string, page []byte) string {
	for _, link := range headerLink.FindAllStringSubmatch(Truncate(linkHeader, maxContent), maxList) {
		attributes := map[string]string{"href": link[1]}
		for _, p := range linkParameter.FindAllStringSubmatch(link[2], maxList) {
			attributes[strings.ToLower(p[1])] = strings.ReplaceAll(p[2], `\"`, `"`) + p[3]
		}
		if target := alternate(base, attributes); target != "" {
			return target
		}
	}
	if kind, _, _ := mime.ParseMediaType(contentType); kind != "text/html" && kind != "application/xhtml+xml" {
		return ""
	}
	for tokens := html.NewTokenizer(bytes.NewReader(page)); tokens.Next() != html.ErrorToken; {
		name, more := tokens.TagName()
		if string(name) != "link" {
			continue
		}
		attributes := map[string]string{}
		for more {
			var key, value []byte
			key, value, more = tokens.TagAttr()
			attributes[string(key)] = string(value)
		}
		if target := alternate(base, attributes); target != "" {
			return target
		}
	}
	return ""
}

// alternate returns the target of a link if that is an ActivityPub object, or "".
func alternate(base string, link map[string]string) string {
	if !slices.Contains(strings.Fields(strings.ToLower(link["rel"])), "alternate") || !IsMediaType(link["type"]) {
		return ""
	}
	return absolute(Resolve(base, strings.TrimSpace(link["href"])), "")
}
