package simulation

import (
	"maps"
	"slices"
)

// kind describes one kind of action.
type kind struct {
	weight int                   // relative frequency
	group  string                // a schedule has all kinds of a group or none; "" means always
	unit   string                // of Action.N
	when   func(*generator) bool // whether it makes sense now; nil means always
	draw   func(*generator, *Action)
	do     func(*world, Action)
}

// maxSkew is the maximum error of clocks that may all be wrong, in seconds.
const maxSkew = 300

// The groups of the kinds that only take the place of other actions: see generator.federate, contend and generator.forReaders.
const federating, contending, reading = "federation", "transactions", "readers"

// reshaping is such a group too: see reshape.
const reshaping = "ring"

// kinds lists all kinds of actions by name.
var kinds = map[string]kind{
	"put":    {20, "", "durability", nil, (*generator).fresh, (*world).put},
	"bulk":   {8, "bulk", "durability", nil, (*generator).durability, (*world).bulk},
	"flash":  {5, "", "", (*generator).several, (*generator).putAndRemove, (*world).putAndRemove},
	"claim":  {4, "", "durability", nil, (*generator).durability, (*world).claim},
	"edit":   {16, "", "durability", nil, (*generator).durability, (*world).edit},
	"remove": {10, "", "durability", nil, (*generator).again, (*world).remove},
	"read":   {14, "", "", nil, (*generator).row, (*world).read},
	"quorum": {4, "", "", nil, (*generator).row, (*world).quorum},

	"contend": {0, contending, "", nil, nil, (*world).contend},

	"chat":        {0, reading, "turns", nil, nil, (*world).chat},
	"visit":       {0, reading, "", nil, nil, (*world).visit},
	"chat-unread": {0, reading, "turns", nil, nil, (*world).chatUnread},
	"poll":        {0, reading, "", nil, nil, (*world).poll},
	"probe":       {0, reading, "", nil, nil, (*world).probe},

	"upload":      {6, "files", "durability", nil, (*generator).durability, (*world).upload},
	"remove-file": {3, "files", "durability", nil, (*generator).durability, (*world).removeFile},

	"put-object":    {3, "objects", "", nil, (*generator).object, (*world).putObject},
	"create-object": {4, "objects", "", nil, (*generator).object, (*world).createObject},
	"copy-object":   {2, "objects", "", nil, (*generator).object, (*world).copyObject},
	"delete-object": {3, "objects", "", nil, (*generator).object, (*world).deleteObject},
	"get-object":    {4, "objects", "", nil, (*generator).object, (*world).getObject},

	"add-job": {6, "jobs", "durability", nil, (*generator).durability, (*world).addJob},
	"work":    {4, "jobs", "durability", nil, (*generator).durability, (*world).work},

	"sign-up":     {2, "people", "durability", nil, (*generator).person, (*world).signUp},
	"follow":      {4, "people", "durability", nil, (*generator).pair, (*world).follow},
	"unfollow":    {2, "people", "durability", nil, (*generator).pair, (*world).unfollow},
	"post":        {8, "people", "durability", nil, (*generator).person, (*world).post},
	"delete-post": {3, "people", "durability", nil, (*generator).person, (*world).deletePost},
	"home":        {8, "people", "", nil, (*generator).person, (*world).home},

	"retry-post":      {4, "people", "durability", nil, (*generator).person, (*world).retryPost},
	"delete-last":     {1, "people", "durability", nil, (*generator).person, (*world).deleteLast},
	"reply":           {2, "people", "durability", nil, (*generator).answer, (*world).reply},
	"like":            {3, "people", "durability", nil, (*generator).answer, (*world).like},
	"unlike":          {2, "people", "durability", nil, (*generator).person, (*world).unlike},
	"lock":            {0, "people", "durability", nil, nil, (*world).lock},
	"approve":         {2, "people", "durability", nil, (*generator).answer, (*world).approve},
	"remove-follower": {1, "people", "durability", nil, (*generator).answer, (*world).removeFollower},
	"change-password": {0, "people", "", nil, nil, (*world).changePassword},
	"use-old-token":   {1, "people", "", nil, (*generator).client, (*world).useOldToken},

	"app-post":   {6, "apps", "", nil, (*generator).app, (*world).appPost},
	"app-rename": {3, "apps", "", nil, (*generator).app, (*world).appRename},
	"app-read":   {3, "apps", "", nil, (*generator).app, (*world).appRead},

	"member-post":   {6, federating, "choice", nil, (*generator).meeting, asMember((*federation).memberPosts)},
	"member-edit":   {2, federating, "choice", nil, (*generator).meeting, asMember((*federation).memberEdits)},
	"member-delete": {2, federating, "choice", nil, (*generator).meeting, asMember((*federation).memberDeletes)},
	"member-relate": {6, federating, "choice", nil, (*generator).meeting, asMember((*federation).memberRelates)},
	"member-expel":  {3, federating, "choice", nil, (*generator).meeting, asMember((*federation).memberExpels)},
	"remote-guest":  {3, federating, "choice", nil, (*generator).meeting, asRemote((*remote).invites)},
	"remote-post":   {2, federating, "choice", nil, (*generator).meeting, asRemote((*remote).posts)},
	"remote-edit":   {3, federating, "choice", nil, (*generator).meeting, asRemote((*remote).edits)},
	"remote-delete": {1, federating, "choice", nil, (*generator).meeting, asRemote((*remote).deletes)},
	"remote-relate": {6, federating, "choice", nil, (*generator).meeting, asRemote((*remote).relates)},
	"remote-fetch":  {2, federating, "choice", nil, (*generator).meeting, asRemote((*remote).fetches)},

	"crash":      {6, "crashes", "", (*generator).someUp, func(m *generator, a *Action) { a.Node = m.takeDown() }, (*world).crash},
	"blackout":   {1, "blackouts", "", nil, func(m *generator, _ *Action) { m.down = nil }, (*world).blackout},
	"restart":    {7, "", "", (*generator).someDown, func(m *generator, a *Action) { a.Node = m.bringUp() }, (*world).restart},
	"lose-disk":  {1, "lost disks", "", (*generator).several, func(m *generator, a *Action) { a.Node = m.takeDown() }, (*world).loseDisk},
	"roll-back":  {1, "old disks", "commits", (*generator).several, (*generator).rollBack, (*world).rollBack},
	"full-disk":  {2, "full disks", "", nil, (*generator).fillOne, (*world).fill},
	"free-disk":  {8, "full disks", "", (*generator).someFull, (*generator).freeOne, (*world).free},
	"slow-disk":  {3, "slow disks", "milliseconds", nil, (*generator).slowDisk, (*world).slowDisk},
	"skew-clock": {3, "clocks", "seconds", nil, (*generator).skew, (*world).skew},

	"crash-writing": {4, "crashes", "", (*generator).someUp, (*generator).crashWriting, (*world).crashWriting},
	"slow-uplink":   {3, "slow uplinks", "kbit/s", (*generator).several, (*generator).slowUplink, (*world).slowUplink},
	"upload-large":  {1, "slow uplinks", "kilobytes", nil, (*generator).largeFile, (*world).uploadLarge},

	"cut":         {4, "cuts", "", (*generator).several, (*generator).two, (*world).cut},
	"cut-one-way": {4, "one-way cuts", "", (*generator).several, (*generator).two, (*world).cutOneWay},
	"sever":       {4, "silent cuts", "", (*generator).several, (*generator).two, (*world).sever},
	"cut-from":    {3, "bridges", "peers", (*generator).several, (*generator).cutFrom, (*world).cutFrom},
	"spread":      {2, "bridges", "", (*generator).several, (*generator).row, (*world).spread},
	"partition":   {2, "partitions", "side", (*generator).several, (*generator).side, (*world).partition},
	"heal":        {2, "", "", (*generator).several, func(*generator, *Action) {}, (*world).heal},
	"slow-link":   {3, "slow links", "milliseconds", (*generator).several, (*generator).slowLink, (*world).slowLink},
	"lossy-link":  {3, "lossy links", "percent", (*generator).several, (*generator).lossyLink, (*world).lossyLink},
	"pause":       {2, "pauses", "", (*generator).several, func(m *generator, a *Action) { a.Node = m.running() }, (*world).pause},
	"resume":      {4, "pauses", "", (*generator).several, func(m *generator, a *Action) { a.Node = m.node() }, (*world).resume},
	"suspect":     {2, "wrong suspicions", "", (*generator).several, (*generator).two, (*world).suspect},
	"garbage":     {3, "garbage", "bytes", (*generator).several, (*generator).garbage, (*world).garbage},

	"join":    {4, "joins", "", (*generator).fewNodes, func(m *generator, _ *Action) { m.nodes = min(m.nodes+1, maxNodes) }, (*world).join},
	"leave":   {2, "leaves", "", (*generator).several, func(m *generator, a *Action) { a.Node = m.running() }, (*world).leave},
	"forget":  {2, "forgetting", "", (*generator).someDown, (*generator).forgotten, (*world).forget},
	"reweigh": {2, "weights", "weight", nil, (*generator).reweigh, (*world).reweigh},

	"rezone":     {0, reshaping, "zone", nil, nil, (*world).rezone},
	"set-copies": {0, reshaping, "copies", nil, nil, (*world).setCopies},

	"quiet": {2, "", "seconds", nil, func(m *generator, a *Action) { a.N = 5 + m.rng.IntN(40) }, (*world).quiet},
	"check": {1, "", "", nil, func(m *generator, _ *Action) { m.down = nil }, (*world).check},
}

func (m *generator) several() bool  { return m.nodes > 1 }
func (m *generator) fewNodes() bool { return m.nodes < maxNodes }
func (m *generator) someUp() bool   { return len(m.down) < m.nodes }
func (m *generator) someDown() bool { return len(m.down) > 0 }
func (m *generator) someFull() bool { return len(m.full) > 0 }

// putAndRemove draws a client, a row, and a second node.
func (m *generator) putAndRemove(a *Action) {
	m.row(a)
	a.Peer = 1 + (a.Node+m.rng.IntN(m.nodes-1))%m.nodes
}

// person draws one of the people, often the one who acted last, and the node that they use.
func (m *generator) person(a *Action) {
	if m.actor == 0 || m.rng.IntN(2) == 0 {
		m.actor = 1 + m.rng.IntN(persons)
		m.other = 1 + (m.actor+m.rng.IntN(persons-1))%persons
	}
	a.Node, a.Session, a.N = m.running(), m.actor, m.copies()
}

// app draws an app, the node that it uses, and the next one.
func (m *generator) app(a *Action) {
	a.Node, a.Peer, a.Session = m.running(), m.running(), 1+m.rng.IntN(apps)
}

// pair draws one of the people and, as the row, another.
func (m *generator) pair(a *Action) {
	m.person(a)
	a.Row = m.other
}

// answer draws a pair in which the other person acts.
func (m *generator) answer(a *Action) {
	m.pair(a)
	m.actor, m.other = m.other, m.actor
	a.Session, a.Row = m.actor, m.other
}

// object draws a client and, as the row, one of the objects.
func (m *generator) object(a *Action) {
	m.client(a)
	a.Row = 1 + m.rng.IntN(len(keysOfObjects))
}

// crashWriting draws a node to go down, which the next client still uses.
func (m *generator) crashWriting(a *Action) {
	a.Node = m.takeDown()
	m.next = a.Node
}

func (m *generator) slowUplink(a *Action) { a.Node, a.N = m.node(), 500<<m.rng.IntN(5) }

func (m *generator) largeFile(a *Action) {
	m.row(a)
	a.N = 600 + m.rng.IntN(1400)
}

// forgotten draws a running node, and one that is down for it to forget.
func (m *generator) forgotten(a *Action) {
	a.Node, a.Peer = m.running(), m.down[m.rng.IntN(len(m.down))]
}

func (m *generator) fillOne(a *Action) {
	a.Node = m.node()
	m.full = append(m.full, a.Node)
}

func (m *generator) freeOne(a *Action) {
	a.Node, m.full = m.full[0], m.full[1:]
}

func (m *generator) rollBack(a *Action) { a.Node, a.N = m.takeDown(), 1+m.rng.IntN(30) }
func (m *generator) slowDisk(a *Action) { a.Node, a.N = m.node(), m.rng.IntN(3)*m.rng.IntN(200) }
func (m *generator) skew(a *Action)     { a.Node, a.N = m.node(), m.rng.IntN(2*maxSkew+1)-maxSkew }
func (m *generator) side(a *Action)     { a.N = 1 + m.rng.IntN(1<<maxNodes-2) }
func (m *generator) cutFrom(a *Action)  { a.Node = m.node(); m.side(a) }
func (m *generator) reweigh(a *Action)  { a.Node, a.N = m.running(), 50*(1+m.rng.IntN(4)) }

func (m *generator) slowLink(a *Action)  { m.two(a); a.N = 50 + m.rng.IntN(2000) }
func (m *generator) lossyLink(a *Action) { m.two(a); a.N = 10 + m.rng.IntN(60) }
func (m *generator) garbage(a *Action)   { m.two(a); a.N = 1 + m.rng.IntN(200) }

// Kinds returns the names of all kinds of actions, ascending.
func Kinds() []string { return slices.Sorted(maps.Keys(kinds)) }
