package webhooks

import (
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/social"
)

// check validates one of who's webhooks before it is written, and sets its events, sorted.
func (s *Service) check(who social.Identity, h *social.Webhook, events []string) error {
	if err := CheckURL("url", h.URL, s.cfg.Permitted); err != nil {
		return err
	}
	if !utf8.ValidString(h.Description) || strings.ContainsFunc(h.Description, unicode.IsControl) {
		return social.InvalidField("description", "must be valid UTF-8 without control characters")
	}
	if utf8.RuneCountInString(h.Description) > social.MaxWebhookDescription {
		return social.InvalidField("description", "must have at most %d characters", social.MaxWebhookDescription).
			WithCode(social.CodeTooLong).WithLimit(social.MaxWebhookDescription)
	}
	var err error
	h.Events, err = foldEvents(events, who.User == social.Operators)
	return err
}

// CheckURL rejects URLs that are invalid or not allowed. Names are resolved and checked only at
// send time, since their addresses can change. The error names field. Permitted may be nil, which
// permits all addresses.
func CheckURL(field, text string, permitted func(netip.Addr) bool) error {
	refuse := func(format string, args ...any) error { return social.InvalidField(field, format, args...) }
	if len(text) > social.MaxWebhookURL {
		return refuse("must have at most %d bytes", social.MaxWebhookURL)
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Opaque != "" || u.Scheme != "http" && u.Scheme != "https":
		return refuse("must be an http or https URL, such as https://example.com/hook")
	case u.User != nil:
		return refuse("must not contain a user or password; verify the signature to authenticate requests")
	case strings.Contains(text, "#"):
		return refuse("must not have a fragment")
	case u.Hostname() == "":
		return refuse("must include a host")
	case strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r >= unicode.MaxASCII }):
		return refuse("must be printable ASCII; encode other characters (xn-- in the host, %%XX elsewhere)")
	}
	if port := u.Port(); port != "" {
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return refuse("must have a port from 1 to 65535")
		}
	}
	return checkHost(field, strings.ToLower(strings.TrimSuffix(u.Hostname(), ".")), permitted)
}

func checkHost(field, host string, permitted func(netip.Addr) bool) error {
	if permitted == nil {
		return nil
	}
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		host = "127.0.0.1"
	}
	if addr, err := netip.ParseAddr(host); err == nil && !permitted(addr) {
		return social.InvalidField(field, "must point to a public host, unless the operator sets --webhook-allow-private")
	}
	return nil
}

// known reports whether a webhook can subscribe to an event. Operator webhooks get public events,
// and account webhooks get the events that concern the account.
func known(event string, operators bool) bool {
	switch event {
	case social.EveryNotification, social.PostEdited, social.PostRemoved, social.ReportCreated, social.ActionCreated:
		return true
	case social.PostCreated:
		return operators
	}
	return slices.Contains(social.WebhookKinds(operators), event)
}

// foldEvents returns events sorted and without duplicates, with the names of channels
// folded.
func foldEvents(events []string, operators bool) ([]string, error) {
	var folded []string
	for _, event := range events {
		channel, message := strings.CutPrefix(event, social.MessageEvent)
		switch {
		case message:
			if channel = social.FoldChannel(channel); channel == "" {
				return nil, social.InvalidField("events", "must have a channel name of 1 to %d characters from a-z, 0-9, period, - and _ after %s", social.MaxChannel, social.MessageEvent)
			}
			event = social.MessageEvent + channel
		case !known(event, operators):
			return nil, social.InvalidField("events", "must be notification kinds (%s), * for all kinds, message:CHANNEL, post.updated, "+
				"post.deleted, report.created, action.created or, for operators, post; %.40q is not one of these", strings.Join(social.WebhookKinds(operators), ", "), event)
		}
		folded = append(folded, event)
	}
	slices.Sort(folded)
	folded = slices.Compact(folded)
	if len(folded) == 0 || len(folded) > social.MaxWebhookEvents {
		return nil, social.InvalidField("events", "must be 1 to %d", social.MaxWebhookEvents)
	}
	return folded, nil
}
