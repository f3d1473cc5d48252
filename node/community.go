package node

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/coreos/go-oidc/v3/oidc"

	"grapevine/node/outbound"
	"grapevine/p2p"
	"grapevine/services/accounts/sso"
	"grapevine/services/content/announcements"
	"grapevine/services/content/emoji"
	"grapevine/services/content/media"
	"grapevine/services/content/previews"
	"grapevine/services/federation"
	"grapevine/services/moderation"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/timers"
	"grapevine/services/social"
	"grapevine/store"
)

// communityParts adds moderation, and the services that need its roles or decisions.
type communityParts struct {
	feedParts
	moderation    *moderation.Service
	emoji         *emoji.Service
	announcements *announcements.Service
	signOn        *sso.Service
	federation    *federation.Service
}

func (n *Node) buildCommunity(f feedParts, b backupParts) communityParts {
	c := communityParts{feedParts: f}
	c.moderation = &moderation.Service{
		Rows: n.store, Users: f.users, Posts: f.posts, Policy: n.policy, Jobs: n.jobs, Media: f.media, Mail: f.mail,
		Web: f.servers, Ended: f.logIns.ended, Now: n.deps.Now, Inbox: f.inbox, Object: n.publishedObject,
		Backups: b.scheduled.Holding, UntrustedProxy: n.cfg.HasUntrustedProxy(),
	}
	c.emoji = n.makeEmoji(c)
	c.announcements = &announcements.Service{
		Rows: n.store, Admins: c.moderation, Users: f.users, Now: n.deps.Now, IsCustomEmoji: c.emoji.Has,
	}
	c.signOn = n.makeSignOn(c.moderation)
	c.federation = n.startFederation(c)
	n.schedule(c.moderation.Tasks()...)
	n.schedule(n.timers(c), c.emoji.Task(), c.announcements.Task(), c.signOn.Task(), c.federation.Sweep())
	return c
}

// makeEmoji returns the service for custom emoji. It announces their changes on the login topic,
// under the id of the operators, who have no logins.
func (n *Node) makeEmoji(c communityParts) *emoji.Service {
	service := emoji.New(emoji.Config{
		Rows: n.store, Upload: c.media.UploadEmoji, Admins: c.moderation,
		Announce: func(ctx context.Context) { c.logIns.ended(ctx, social.Operators) },
	})
	c.logIns.listeners.add(func(user string) {
		if user == social.Operators {
			service.Reload()
		}
	})
	return service
}

// timers returns the task that fires the timers of all services.
func (n *Node) timers(c communityParts) tasks.Task {
	handlers := c.moderation.Timers()
	handlers[schema.ConfirmationEnds] = c.users.DeleteUnconfirmed
	handlers[schema.OldPostsDue] = c.posts.DeleteOld
	handlers[schema.LinksChanged] = c.previews.VerifyLinks
	handlers[schema.VideoUploaded] = c.media.Convert
	slow := map[schema.TimerKind]timers.Slow{
		schema.LinksChanged:  {Timeout: previews.VerifyTime, AtOnce: 16},
		schema.VideoUploaded: {Timeout: media.ConversionTime, AtOnce: 1},
	}
	return timers.Timers{Rows: n.store, Now: n.deps.Now, Handlers: handlers, Slow: slow}.Task()
}

func (n *Node) startFederation(c communityParts) *federation.Service {
	service := federation.New(c.remote, federation.Config{
		Posts: c.posts, Media: c.media, Moderation: c.moderation, Emoji: c.emoji.Current,
		AtLeader: n.attemptAtLeader, MaxInbox: n.cfg.MaxInFlight / 2, Metrics: n.metrics,
		Partitions: federation.Partitions{Count: n.partitions, Index: n.store.ScanIndexHere, Leads: n.leads},
	})
	n.deps.Transport.Handle(protoActivity, func(ctx context.Context, _ p2p.NodeID, job []byte) ([]byte, error) {
		return nil, service.Attempt(ctx, job)
	})
	n.parts.add("refreshes of remote content", n.onceServing(service.QueueRefreshes))
	return service
}

// protoActivity carries the job of an activity from the inbox to its account's leader.
const protoActivity = "federation/attempt"

func (n *Node) attemptAtLeader(ctx context.Context, slot store.Slot, job []byte) error {
	place := n.store.Ring()
	owners := place.Owners(place.PartitionOf(slot))
	if len(owners) == 0 {
		return store.ErrUnavailable
	}
	_, err := n.deps.Transport.Call(ctx, owners[0], protoActivity, job)
	return err
}

func (n *Node) makeSignOn(moderators *moderation.Service) *sso.Service {
	web := outbound.NewTrusted()
	return sso.New(sso.Config{
		Users: moderators.Users, Secrets: n.secrets, PublicURL: n.cfg.PublicURL, Now: n.deps.Now, Log: n.log,
		Load: n.policy.Provider, Store: moderators.SetProvider, Record: moderators.RecordLinkChange,
		WithClient: func(ctx context.Context) context.Context { return oidc.ClientContext(ctx, web) },
		GetJSON: func(ctx context.Context, url, token string, into any) error {
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
			if err != nil {
				return err
			}
			request.Header.Set("Authorization", "Bearer "+token)
			return readJSON(web, request, into)
		},
	})
}

func readJSON(web *http.Client, request *http.Request, into any) error {
	response, err := web.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	const maxBytes = 1 << 20
	return json.NewDecoder(io.LimitReader(response.Body, maxBytes)).Decode(into)
}
