package simulation

import (
	"maps"
	"slices"
)

// kind describes one kind of action.
type kind struct {
	weight int               // relative frequency
	group  string            // a schedule has all kinds of a group or none; "" means always
	unit   string            // of Action.N
	when   func(*maker) bool // whether it makes sense now; nil means always
	draw   func(*maker, *Act)
	do     func(*world, Act)
}

// maxSkew is the maximum clock error, in seconds.
const mostSkew = 300

// kinds lists all kinds of actions by name.
var kinds = map[string]kind{
	"put":    {20, "", "durability", nil, (*maker).fresh, (*world).put},
	"bulk":   {8, "bulk", "durability", nil, (*maker).durability, (*world).bulk},
	"flash":  {5, "", "", (*maker).several, (*maker).flash, (*world).flash},
	"claim":  {4, "", "durability", nil, (*maker).durability, (*world).claim},
	"edit":   {16, "", "durability", nil, (*maker).durability, (*world).edit},
	"remove": {10, "", "durability", nil, (*maker).again, (*world).remove},
	"read":   {14, "", "", nil, (*maker).row, (*world).read},
	"quorum": {4, "", "", nil, (*maker).row, (*world).quorum},

	"upload":      {6, "files", "durability", nil, (*maker).durability, (*world).upload},
	"remove-file": {3, "files", "durability", nil, (*maker).durability, (*world).removeFile},

	"put-object":    {5, "objects", "durability", nil, (*maker).durability, (*world).putObject},
	"copy-object":   {2, "objects", "durability", nil, (*maker).durability, (*world).copyObject},
	"delete-object": {2, "objects", "durability", nil, (*maker).durability, (*world).deleteObject},

	"add-job": {6, "jobs", "durability", nil, (*maker).durability, (*world).addJob},
	"work":    {4, "jobs", "durability", nil, (*maker).durability, (*world).work},

	"sign-up":     {2, "people", "durability", nil, (*maker).person, (*world).signUp},
	"follow":      {4, "people", "durability", nil, (*maker).pair, (*world).follow},
	"unfollow":    {1, "people", "durability", nil, (*maker).pair, (*world).unfollow},
	"post":        {8, "people", "durability", nil, (*maker).person, (*world).post},
	"delete-post": {3, "people", "durability", nil, (*maker).person, (*world).deletePost},
	"home":        {3, "people", "", nil, (*maker).person, (*world).home},

	"app-post":   {6, "apps", "", nil, (*maker).app, (*world).appPost},
	"app-rename": {3, "apps", "", nil, (*maker).app, (*world).appRename},
	"app-read":   {3, "apps", "", nil, (*maker).app, (*world).appRead},

	"crash":      {6, "crashes", "", (*maker).someUp, func(m *maker, a *Act) { a.Node = m.fall() }, (*world).crash},
	"blackout":   {1, "blackouts", "", nil, func(m *maker, _ *Act) { m.down = nil }, (*world).blackout},
	"restart":    {7, "", "", (*maker).someDown, func(m *maker, a *Act) { a.Node = m.rise() }, (*world).restart},
	"lose-disk":  {1, "lost disks", "", (*maker).several, func(m *maker, a *Act) { a.Node = m.fall() }, (*world).loseDisk},
	"roll-back":  {1, "old disks", "commits", (*maker).several, (*maker).rollBack, (*world).rollBack},
	"full-disk":  {2, "full disks", "", nil, (*maker).fillOne, (*world).fill},
	"free-disk":  {8, "full disks", "", (*maker).someFull, (*maker).freeOne, (*world).free},
	"slow-disk":  {3, "slow disks", "milliseconds", nil, (*maker).slowDisk, (*world).slowDisk},
	"skew-clock": {3, "clocks", "seconds", nil, (*maker).skew, (*world).skew},

	"cut":         {4, "cuts", "", (*maker).several, (*maker).two, (*world).cut},
	"cut-one-way": {4, "one-way cuts", "", (*maker).several, (*maker).two, (*world).cutOneWay},
	"sever":       {4, "silent cuts", "", (*maker).several, (*maker).two, (*world).sever},
	"cut-from":    {3, "bridges", "peers", (*maker).several, (*maker).cutFrom, (*world).cutFrom},
	"spread":      {2, "bridges", "", (*maker).several, (*maker).row, (*world).spread},
	"partition":   {2, "partitions", "side", (*maker).several, (*maker).side, (*world).partition},
	"heal":        {2, "", "", (*maker).several, func(*maker, *Act) {}, (*world).heal},
	"slow-link":   {3, "slow links", "milliseconds", (*maker).several, (*maker).slowLink, (*world).slowLink},
	"lossy-link":  {3, "lossy links", "percent", (*maker).several, (*maker).lossyLink, (*world).lossyLink},
	"pause":       {2, "pauses", "", (*maker).several, func(m *maker, a *Act) { a.Node = m.running() }, (*world).pause},
	"resume":      {4, "pauses", "", (*maker).several, func(m *maker, a *Act) { a.Node = m.node() }, (*world).resume},
	"suspect":     {2, "wrong suspicions", "", (*maker).several, (*maker).two, (*world).suspect},
	"garbage":     {3, "garbage", "bytes", (*maker).several, (*maker).garbage, (*world).garbage},

	"join":    {4, "joins", "", (*maker).fewNodes, func(m *maker, _ *Act) { m.nodes = min(m.nodes+1, maxNodes) }, (*world).join},
	"leave":   {2, "leaves", "", (*maker).several, func(m *maker, a *Act) { a.Node = m.running() }, (*world).leave},
	"forget":  {2, "forgetting", "", (*maker).someDown, (*maker).forgotten, (*world).forget},
	"reweigh": {2, "weights", "weight", nil, (*maker).reweigh, (*world).reweigh},

	"quiet": {2, "", "seconds", nil, func(m *maker, a *Act) { a.N = 5 + m.rng.IntN(40) }, (*world).quiet},
	"check": {1, "", "", nil, func(m *maker, _ *Act) { m.down = nil }, (*world).check},
}

func (m *maker) several() bool  { return m.nodes > 1 }
func (m *maker) fewNodes() bool { return m.nodes < maxNodes }
func (m *maker) someUp() bool   { return len(m.down) < m.nodes }
func (m *maker) someDown() bool { return len(m.down) > 0 }
func (m *maker) someFull() bool { return len(m.full) > 0 }

// putAndRemove draws a client, a row, and a second node.
func (m *maker) flash(a *Act) {
	m.row(a)
	a.Peer = 1 + (a.Node+m.rng.IntN(m.nodes-1))%m.nodes
}

// person draws one of the people, and the node that they use.
func (m *maker) person(a *Act) {
	a.Node, a.Session, a.N = m.running(), 1+m.rng.IntN(persons), m.copies()
}

// app draws an app, the node that it uses, and the next one.
func (m *maker) app(a *Act) {
	a.Node, a.Peer, a.Session = m.running(), m.running(), 1+m.rng.IntN(apps)
}

// pair draws one of the people and, as the row, another.
func (m *maker) pair(a *Act) {
	m.person(a)
	a.Row = 1 + (a.Session+m.rng.IntN(persons-1))%persons
}

// forgotten draws a running node, and one that is down for it to forget.
func (m *maker) forgotten(a *Act) {
	a.Node, a.Peer = m.running(), m.down[m.rng.IntN(len(m.down))]
}

func (m *maker) fillOne(a *Act) {
	a.Node = m.node()
	m.full = append(m.full, a.Node)
}

func (m *maker) freeOne(a *Act) {
	a.Node, m.full = m.full[0], m.full[1:]
}

func (m *maker) rollBack(a *Act) { a.Node, a.N = m.fall(), 1+m.rng.IntN(30) }
func (m *maker) slowDisk(a *Act) { a.Node, a.N = m.node(), m.rng.IntN(3)*m.rng.IntN(200) }
func (m *maker) skew(a *Act)     { a.Node, a.N = m.node(), m.rng.IntN(2*mostSkew+1)-mostSkew }
func (m *maker) side(a *Act)     { a.N = 1 + m.rng.IntN(1<<maxNodes-2) }
func (m *maker) cutFrom(a *Act)  { a.Node = m.node(); m.side(a) }
func (m *maker) reweigh(a *Act)  { a.Node, a.N = m.running(), 50*(1+m.rng.IntN(4)) }

func (m *maker) slowLink(a *Act)  { m.two(a); a.N = 50 + m.rng.IntN(2000) }
func (m *maker) lossyLink(a *Act) { m.two(a); a.N = 10 + m.rng.IntN(60) }
func (m *maker) garbage(a *Act)   { m.two(a); a.N = 1 + m.rng.IntN(200) }

// Kinds returns the names of all kinds of actions, ascending.
func Kinds() []string { return slices.Sorted(maps.Keys(kinds)) }
