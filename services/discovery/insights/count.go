package insights

import (
	"context"
	"time"

	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// pageRows is how many rows are read at once.
const pageRows = 500

// partitionCounter is the state of counting one partition.
type partitionCounter struct {
	*Counter
	ctx     context.Context
	span    span
	sum     *figures
	resumed time.Time // when it last paused
}

// count counts a partition slot by slot, since all of an account's activity is stored in its slot.
func (c *Counter) count(ctx context.Context, p store.Partition, s span) (*figures, error) {
	n := &partitionCounter{Counter: c, ctx: ctx, span: s, sum: newFigures(s), resumed: time.Now()}
	slots, err := n.accounts(p)
	if err != nil {
		return nil, err
	}
	for slot, newcomers := range slots {
		if err := n.slot(slot, newcomers); err != nil {
			return nil, err
		}
	}
	n.sum.trim(maxTags)
	return n.sum, nil
}

// accounts returns the slots of a partition that have accounts, each with the accounts that signed
// up within the span.
func (n *partitionCounter) accounts(p store.Partition) (map[store.Slot][]string, error) {
	slots := map[store.Slot][]string{}
	for after := ""; ; {
		page, err := n.cfg.Users(p, after, pageRows)
		if err != nil {
			return nil, err
		}
		for _, e := range page {
			if social.IsRemote(e.Key.Sort) { // these come last
				return slots, nil
			}
			newcomers := slots[e.Key.Slot]
			if !schema.StandingOf(e.Row).Hidden() {
				n.sum.Open.Users++
			}
			if i := at(n.span.periods, social.TimeOf(e.Key.Sort)); i >= 0 {
				n.sum.Periods[i].SignUps++
				newcomers = append(newcomers, e.Key.Sort)
			}
			slots[e.Key.Slot] = newcomers
		}
		if len(page) < pageRows {
			return slots, nil
		}
		after = page[len(page)-1].Key.Sort
		if err := n.throttle(); err != nil {
			return nil, err
		}
	}
}

// activity holds bitmaps of the periods and weeks in which an account was active.
type activity struct{ periods, weeks uint64 }

// slot counts the activity of the accounts in a slot.
func (n *partitionCounter) slot(slot store.Slot, newcomers []string) error {
	active := map[string]activity{}
	action := func(user string, t time.Time) (period int) {
		a := active[user]
		if period = at(n.span.periods, t); period >= 0 {
			a.periods |= 1 << period
		}
		if week := at(n.span.weeks, t); week >= 0 {
			a.weeks |= 1 << week
		}
		active[user] = a
		return period
	}
	tags, languages := map[[2]string]bool{}, map[[2]string]bool{} // with their authors
	err := n.each(store.Range{Slot: slot, Family: schema.FamilyPost}, func(e store.Entry) error {
		p, err := schema.DecodePost(e.Key.Sort, e.Row)
		if err != nil || social.IsRemote(p.Author) {
			return err
		}
		i := action(p.Author, p.CreatedAt)
		open := p.Visibility.Open() && p.RepostOf == ""
		if open {
			n.sum.Open.Posts++
		}
		if i < 0 || p.RepostOf != "" {
			return nil
		}
		if open {
			n.sum.Open.ByPeriod[i]++
		}
		n.sum.Periods[i].Posts++
		if p.ReplyTo != "" {
			n.sum.Periods[i].Replies++
		}
		if p.Visibility == social.Public {
			for _, tag := range p.Tags {
				countUse(n.sum.Tags, tags, tag, p.Author)
			}
			if p.Text != "" {
				countUse(n.sum.Languages, languages, text.Language(p.Text), p.Author)
			}
		}
		return nil
	})
	for family, counted := range map[store.Family]func(*counts){
		schema.FamilyFollowing: func(c *counts) { c.Follows++ }, schema.FamilyLiked: func(c *counts) { c.Likes++ },
	} {
		if err != nil {
			return err
		}
		err = n.each(store.Range{Slot: slot, Family: family}, func(e store.Entry) error {
			if social.IsRemote(schema.Account(e.Key)) {
				return nil
			}
			since, known := schema.Since(e.Row)
			if known { // an import does not count as activity
				action(schema.Account(e.Key), since)
			}
			if i := at(n.span.periods, since); i >= 0 {
				counted(&n.sum.Periods[i])
			}
			return nil
		})
	}
	n.addAccounts(active, newcomers)
	return err
}

// countUse counts an author's use of a hashtag or a language.
func countUse(uses map[string]use, seen map[[2]string]bool, name, author string) {
	u := uses[name]
	u.Posts++
	if by := [2]string{name, author}; !seen[by] {
		seen[by] = true
		u.Authors++
	}
	uses[name] = u
}

// addAccounts adds the accounts of a slot to the account totals.
func (n *partitionCounter) addAccounts(active map[string]activity, newcomers []string) {
	for _, a := range active {
		if a.periods>>(len(n.sum.Periods)-recentPeriods) != 0 {
			n.sum.Open.Active++
		}
		for i := range n.sum.Periods {
			n.sum.Periods[i].Active += int(a.periods >> i & 1)
		}
	}
	for _, user := range newcomers {
		week := at(n.span.weeks, social.TimeOf(user))
		if week < 0 {
			continue
		}
		n.sum.Weeks[week][0]++
		for later := range len(n.sum.Weeks) - week {
			n.sum.Weeks[week][1+later] += int(active[user].weeks >> (week + later) & 1)
		}
	}
}

// each visits the rows of a range, page by page.
func (n *partitionCounter) each(r store.Range, visit func(store.Entry) error) error {
	for r.Limit = pageRows; ; {
		page, err := n.cfg.Rows.Scan(n.ctx, r)
		if err != nil {
			return err
		}
		for _, e := range page {
			if err := visit(e); err != nil {
				n.cfg.Logger.Error("could not count a row", "key", e.Key, "error", err)
			}
		}
		if err := n.throttle(); err != nil || len(page) < pageRows {
			return err
		}
		r.After = page[len(page)-1].Key.Sort
	}
}

// workTime is how long counting runs between pauses.
const workTime = 10 * time.Millisecond

// throttle sleeps for as long as counting has run since the last pause, to give clients priority.
func (n *partitionCounter) throttle() error {
	took := time.Since(n.resumed)
	if took < workTime {
		return n.ctx.Err()
	}
	timer := time.NewTimer(took)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-n.ctx.Done():
	}
	n.resumed = time.Now()
	return n.ctx.Err()
}
