package swim

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

// publish points a name in the DNS at addresses.
func (w *world) publish(name string, ips ...string) {
	var parsed []netip.Addr
	for _, ip := range ips {
		parsed = append(parsed, netip.MustParseAddr(ip))
	}
	w.change(func() { w.names[name] = parsed })
}

func TestANodeFollowsItsAdvertisedNameToANewAddress(t *testing.T) {
	for name, oldWorks := range map[string]bool{"the old one was wrong": false, "the old one works for a while": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 0, func(t *testing.T, w *world) {
				first := w.start('a', nil)
				second, lost := w.start('a', joining(first)), w.start('a', joining(first))
				w.publish("web-3", "127.0.0.99")
				named := w.start('a', func(c *Config) { c.Advertise, c.Join = "web-3", []string{first.GossipAddr()} })
				if oldWorks {
					w.change(func() { w.hosts["127.0.0.99:7402"] = w.hosts["127.0.0.4:7402"] })
				}
				time.Sleep(2*lookupInterval - probeInterval)
				w.unplug(lost)
				w.publish("web-3", "127.0.0.4")
				time.Sleep(lookupInterval + 5*time.Second)
				w.change(func() { delete(w.hosts, "127.0.0.99:7402") }) // a member that missed the move may have used it
				time.Sleep(5 * time.Second)
				for range 300 {
					m, _ := second.Member(named.cfg.Self)
					if !allAlive([]*Swim{first, second, named}) || m.Addrs.Gossip != "127.0.0.4:7402" || named.Alive(lost.cfg.Self) {
						t.Fatalf("the others know it as %+v, and it knows %+v", m, named.Members())
					}
					time.Sleep(100 * time.Millisecond)
				}
			})
		})
	}
}

func TestANodeRecognizesItsOwnNameBeforeThatIsPublished(t *testing.T) {
	simulate(t, 0, func(t *testing.T, w *world) {
		s := w.start('a', func(c *Config) {
			c.Name, c.Advertise, c.Fallback = "web-0", "web-0.social", "127.0.0.1"
			c.Join = []string{"web-0.social:7402", "web-0.social:7412", "web-1.social:7402"}
		})
		if got, want := s.SeedAddrs(t.Context()), []string{"127.0.0.1:7402", "web-0.social:7412", "web-1.social:7402"}; !slices.Equal(got, want) {
			t.Errorf("the seeds are %q, want %q", got, want)
		}
	})
}

func TestANodeJoinsEveryAddressThatANameGets(t *testing.T) {
	simulate(t, 0, func(t *testing.T, w *world) {
		w.publish("social", "127.0.0.1")
		first := w.start('a', func(c *Config) { c.Join = []string{"social:7402"} })
		time.Sleep(time.Minute)
		second := w.start('a', nil)
		w.publish("social", "127.0.0.1", "127.0.0.2", "fd00::2")
		eventually(t, "they meet", func() bool { return allAlive([]*Swim{first, second}) })
		if got, want := first.SeedAddrs(t.Context()), []string{"127.0.0.1:7402", "127.0.0.2:7402"}; !slices.Equal(got, want) {
			t.Errorf("the seeds are %q, want %q", got, want)
		}
	})
}
