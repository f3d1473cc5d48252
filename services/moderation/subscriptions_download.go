package moderation

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/sheet"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

const (
	// downloadTimeout leaves a request the time to count what the list affects.
	downloadTimeout = 6 * time.Second
	maxRedirects    = 3
)

// unusable says why a download is not a whole block list.
type unusable string

func (u unusable) Error() string { return string(u) }

const errCutOff = unusable("its last line is cut off")

// download returns the file at a URL in UTF-8, with \n at the end of its lines.
func (s *Service) download(ctx context.Context, url string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	header := map[string]string{"accept": "text/csv, text/plain, application/json, */*;q=0.1", "user-agent": "Grapevine-Blocklists/1"}
	for range 1 + maxRedirects {
		response, err := s.Web.Do(ctx, delivery.Request{URL: url, Header: header})
		if err != nil {
			return nil, unusable(err.Error())
		}
		if response.Status == 200 {
			return readDownload(response.Body)
		}
		response.Body.Close()
		if response.Status/100 != 3 || response.Location == "" {
			return nil, unusable(fmt.Sprintf("its server answered with status %d", response.Status))
		}
		if url = activitypub.Resolve(url, response.Location); activitypub.Host(url) == "" {
			return nil, unusable("its server redirects to something other than an https URL")
		}
	}
	return nil, unusable("its server redirects too often")
}

func readDownload(body io.ReadCloser) ([]byte, error) {
	defer body.Close()
	file, err := io.ReadAll(io.LimitReader(body, sheet.MaxBytes+1))
	switch {
	case err != nil:
		return nil, unusable("the download was cut off or too slow")
	case len(file) > sheet.MaxBytes:
		return nil, unusable(fmt.Sprintf("it has more than %d MiB", sheet.MaxBytes>>20))
	}
	return io.ReadAll(sheet.Normalize(bytes.NewReader(file)))
}

// published is a list as it was downloaded. digests has the SHA-256 of each row's domain, if the list gives them.
type published struct {
	blocklist
	digests []string
}

func parsePublished(file []byte) (p published, err error) {
	switch start := bytes.TrimSpace(file); {
	case len(start) == 0:
		return p, unusable("it is empty")
	case start[0] == '<':
		return p, unusable("it is a web page; use the URL of the file itself")
	case start[0] == '[' || start[0] == '{':
		return parseJSONList(start)
	}
	if p.blocklist, err = readBlocklist(bytes.NewReader(file)); err != nil {
		return p, unusable("it is neither a CSV file of domain blocks, nor has it one domain on each line")
	}
	// Without its severity, the last domain would be suspended.
	if n := len(p.Rows); n > 1 && !bytes.HasSuffix(file, []byte("\n")) && len(p.Rows[n-1]) < len(p.Rows[n-2]) && !strings.HasPrefix(p.Rows[n-2][0], "#") {
		return p, errCutOff
	}
	return p, nil
}

// parseJSONList reads the response of Mastodon's /api/v1/instance/domain_blocks, or an array of domains.
func parseJSONList(file []byte) (p published, _ error) {
	var items []json.RawMessage
	if err := json.Unmarshal(file, &items); err != nil {
		return p, unusable("it is not a whole JSON array of domain blocks")
	}
	p.columns = blocklistColumns
	for i, item := range items {
		var b struct {
			Domain, Digest, Severity, Comment string
			PublicComment                     string `json:"public_comment"`
			RejectMedia                       bool   `json:"reject_media"`
			RejectReports                     bool   `json:"reject_reports"`
			Obfuscate                         bool
		}
		if json.Unmarshal(item, &b.Domain) != nil && json.Unmarshal(item, &b) != nil || b.Domain == "" {
			return p, unusable(fmt.Sprintf("its entry %d is not a domain block", i+1))
		}
		row := []string{b.Domain, b.Severity, fmt.Sprint(b.RejectMedia), fmt.Sprint(b.RejectReports), cmp.Or(b.PublicComment, b.Comment), fmt.Sprint(b.Obfuscate)}
		p.Rows, p.Lines, p.digests = append(p.Rows, row), append(p.Lines, i+1), append(p.digests, strings.ToLower(b.Digest))
	}
	return p, nil
}

// reveal replaces the obfuscated domains whose digests are those of domains that the community knows.
func (s *Service) reveal(ctx context.Context, p published, now lists) error {
	hidden := map[string]int{}
	for i, digest := range p.digests {
		if digest != "" && strings.Contains(p.Rows[i][0], "*") {
			hidden[digest] = i
		}
	}
	if len(hidden) == 0 {
		return nil
	}
	try := func(host string) {
		for domain := range text.Domains(host) {
			if i, ok := hidden[fmt.Sprintf("%x", sha256.Sum256([]byte(domain)))]; ok {
				p.Rows[i][0], p.Rows[i][slices.Index(p.columns, "obfuscate")] = domain, "true"
			}
		}
	}
	for _, domain := range slices.AppendSeq(slices.Collect(maps.Keys(now.rules)), maps.Keys(now.entries)) {
		try(domain)
	}
	_, _, err := s.servers(ctx, "", maxServers, func(server social.Server) bool {
		try(server.Host)
		try(server.Domain)
		return false
	})
	return err
}

// planDownload downloads a subscription's list, and returns what applying it would do. The error is unusable if that
// is the list's fault.
func (s *Service) planDownload(ctx context.Context, sub subscription) (plan, error) {
	file, err := s.download(ctx, sub.URL)
	if err != nil {
		return plan{}, err
	}
	list, err := parsePublished(file)
	if err != nil {
		return plan{}, err
	}
	now, err := s.readLists(ctx)
	if err == nil {
		err = cmp.Or(s.reveal(ctx, list, now), s.Policy.Refresh(ctx))
	}
	if err != nil {
		return plan{}, err
	}
	var report social.ImportedDomainRules
	before := now.entriesOf(sub.ID)
	listed, err := s.entriesIn(list.blocklist, before, &report)
	if err == nil && endsWithinEntry(file, before, listed) {
		err = errCutOff
	}
	if err != nil {
		return plan{}, err
	}
	p := now.plan(sub.ID, listed)
	p.Failed, p.FailedRows = report.Failed, report.FailedRows
	if growth := len(p.Add) - len(p.Lift); growth > 0 && len(now.rules)+growth > social.MaxDomainRules {
		return p, unusable(fmt.Sprintf("it would add %d rules to the %d that there are, and the limit is %d", growth, len(now.rules), social.MaxDomainRules))
	}
	return p, nil
}

// endsWithinEntry reports whether a file ends in the middle of a domain that it used to have.
func endsWithinEntry(file []byte, before map[string]listEntry, listed map[string]social.NewDomainRule) bool {
	last := string(file[bytes.LastIndexByte(file, '\n')+1:])
	if _, isWhole := before[last]; last == "" || isWhole {
		return false
	}
	for domain := range before {
		if _, stays := listed[domain]; !stays && strings.HasPrefix(domain, last) {
			return true
		}
	}
	return false
}

// maxMatches limits the comparisons of obfuscated domains with earlier entries.
const maxMatches = 20_000_000

// entriesIn returns the entries of a list by domain, and reports the rows that cannot be used. Such a row still names
// its domain, so an earlier entry for that stays.
func (s *Service) entriesIn(list blocklist, before map[string]listEntry, report *social.ImportedDomainRules) (map[string]social.NewDomainRule, error) {
	listed, own := map[string]social.NewDomainRule{}, s.ownDomains()
	var patterns []string
	s.eachRule(list, report, func(rule social.DomainRule) error {
		if slices.Contains(own, rule.Domain) {
			return social.InvalidField("domain", "is that of this community, or includes it")
		}
		if _, repeated := listed[rule.Domain]; !repeated {
			listed[rule.Domain] = rule.NewDomainRule
		}
		return nil
	}, func(cell string) {
		domain, _ := text.Domain(cell)
		patterns = append(patterns, strings.ReplaceAll(cmp.Or(domain, strings.ToLower(cell)), "*", "?"))
	})
	switch {
	case len(listed) == 0 && report.FailedRows > 0:
		return nil, unusable(fmt.Sprintf("it has no entry that can be used; in line %d, %s", report.Failed[0].Line, report.Failed[0].Reason))
	case len(listed) == 0:
		return nil, unusable("it has no entries")
	case len(listed) > social.MaxDomainRules:
		return nil, unusable(fmt.Sprintf("it has more than %d entries", social.MaxDomainRules))
	}
	dropped := maps.Clone(before)
	maps.DeleteFunc(dropped, func(domain string, _ listEntry) bool { return listed[domain].Action != "" })
	if len(dropped)*len(patterns) > maxMatches {
		return nil, unusable("too many of its entries cannot be used")
	}
	for domain, e := range dropped {
		if !slices.Contains(own, domain) && slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, domain) }) {
			listed[domain] = e.NewDomainRule
		}
	}
	return listed, nil
}

func matches(pattern, domain string) bool {
	if len(pattern) != len(domain) {
		return false
	}
	ok, _ := path.Match(pattern, domain) // a malformed pattern matches nothing
	return ok
}

// ownDomains returns the community's domain and its parents.
func (s *Service) ownDomains() []string {
	return slices.AppendSeq(slices.Collect(text.Domains(s.Policy.OwnDomain())), text.Domains(s.Policy.KnownFederation().Domain))
}
