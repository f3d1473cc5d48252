package accountarchive

import (
	"context"

	"grapevine/services/social"
)

func (s *Service) exportDomains(ctx context.Context, out *writer, who social.Identity) error {
	domains, err := s.Graph.BlockedDomains(ctx, who, who.User)
	for i := 0; err == nil && i < len(domains); i++ {
		err = out.line(domainLine{typeDomain, domains[i]})
	}
	return err
}

func (im *importer) blockDomain(ctx context.Context, domain string) error {
	err := im.Graph.BlockDomain(ctx, im.who, im.who.User, domain)
	reason, failed := skipReason(err, social.SkipInvalid)
	if reason != "" {
		im.skip(typeDomain, reason, err.Error(), im.line)
	} else if err == nil {
		im.done.Domains++
	}
	return failed
}
