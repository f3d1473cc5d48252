package accountarchive

import (
	"context"
	"encoding/json"

	"grapevine/services/social"
)

func (s *Service) exportDomains(ctx context.Context, out *writer, who social.Identity) error {
	domains, err := s.graph.BlockedDomains(ctx, who, who.User)
	for i := 0; err == nil && i < len(domains); i++ {
		err = out.line(domainLine{typeDomain, domains[i]})
	}
	return err
}

func (im *importer) domain(ctx context.Context, b []byte) error {
	var l domainLine
	if err := json.Unmarshal(b, &l); err != nil {
		im.skip(typeDomain, social.SkipMalformed, "", im.line)
		return nil
	}
	return im.blockDomain(ctx, l.Domain)
}

func (im *importer) blockDomain(ctx context.Context, domain string) error {
	err := im.graph.BlockDomain(ctx, im.who, im.who.User, domain)
	reason, failed := skipReason(err, social.SkipInvalid)
	if reason != "" {
		im.skip(typeDomain, reason, err.Error(), im.line)
	} else if err == nil {
		im.done.Domains++
	}
	return failed
}
