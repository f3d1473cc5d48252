package live

import (
	"context"
	"slices"

	"grapevine/services/platform/schema"
)

// readsHome reports whether the channel follows the entries of a home timeline.
func (c channel) readsHome() bool { return c.list.Family == schema.FamilyHome }

// visit reports that the viewer is here, if the stream depends on the entries of the viewer's home
// timeline, and returns what is stored of it.
func (st *Stream) visit(ctx context.Context) (schema.StoredHome, error) {
	if st.s.cfg.Visit == nil || !slices.ContainsFunc(st.channels, channel.readsHome) {
		return schema.StoredHome{}, nil
	}
	return st.s.cfg.Visit(ctx, st.who.User)
}

// absenceGaps returns a gap event for each resumed channel whose entries since its position may have
// been removed, or not written because the viewer was away.
func (st *Stream) absenceGaps(ctx context.Context, from cursor) (gaps []Event, _ error) {
	home, err := st.visit(ctx)
	if err != nil {
		return nil, err
	}
	for i, c := range st.channels {
		if m, resumed := from[c.key()]; resumed && c.readsHome() && st.wants(c.kind) && !home.CompleteAfter(schema.Earliest(m.at)) {
			st.s.metrics.gaps.Inc()
			if gaps = append(gaps, gapEvent(c, "")); i == st.home {
				st.at = st.s.cfg.Now()
			}
		}
	}
	return gaps, nil
}
