package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"chaosctl/cluster/feed"
	"chaosctl/cluster/feed/mongofeed"
	"chaosctl/cluster/feed/redisfeed"
	"chaosctl/cluster/feed/sqlitefeed"
	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/input/opkey"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/sweep"
	"chaosctl/runner/sweep/rows"
)

// stores is the one state of an application: the rows of all its sources.
type stores struct {
	sources  []feed.Source // It is empty if no rows are compared.
	sql      *sqlstate.Feed
	isWanted bool // The description has not turned the comparison off.
	isStrict bool
	except   []string
	keys     opkey.Finder

	// isRead has the roles with a source. isWhole has those of them all of whose data are rows.
	isRead, isWhole map[string]bool
	whyUnread       map[string]string
	showsReads      map[feed.Source]bool
	// hasChanged has the roles that have changed a row, and hasStored is set once that was a row of the application's own.
	hasChanged  map[string]bool
	hasStored   bool
	taken       int
	closeStores func()

	// workers may do work after a response, and hosts has the role at each address that only one node has.
	workers []int
	hosts   map[string]string
}

// openStores begins to follow the rows of an application, and gives the history its comparison.
func (c *chain) openStores(ctx context.Context) *stores {
	s := &stores{
		keys: opkey.NewFinder(c.rec.history.Namespace), isRead: map[string]bool{}, isWhole: map[string]bool{}, hasChanged: map[string]bool{},
		whyUnread: map[string]string{}, showsReads: map[feed.Source]bool{},
		workers: c.workerNodes(nil), hosts: c.rolesByHost(), closeStores: func() {},
	}
	app, isApplication := c.plan.Server.(describedApplication)
	if !isApplication || c.faults.attached != nil || c.work.load.workload.BeginCued == nil && !c.plan.runsSuite() {
		return s
	}
	databases := c.dialed(app.AllSQLServers(c.nodes.configs()))
	s.workers = c.workerNodes(databases)
	s.isWanted, s.isStrict, s.except = app.AllOrNothing()
	if s.isWanted = s.isWanted && !c.plan.Policy.SkipsDatabase; !s.isWanted {
		return s
	}
	s.closeStores = func() { s.closeSources(c.plan.Sweep != nil && c.plan.Place.IsDisposable()) }
	err := s.openSQL(ctx, databases)
	for _, server := range app.Stores(c.nodes.configs()) {
		if role := c.plan.System.Roles.Of(server.Node); role.HoldsData && !role.Optional {
			server.Dial = c.dial
			s.openStore(ctx, server)
		}
	}
	if c.providers.source != nil {
		s.sources = append(s.sources, c.providers.source.Follow())
	}
	if c.requests.sqlite != nil && (len(s.sources) > 0 || c.plan.runsSuite() || c.usesSQLite(ctx)) {
		s.sources = append(s.sources, sqlitefeed.Open(c.requests.sqlite, c.plan.System.Roles, s.isExcepted))
	}
	if err == nil && len(s.sources) == 0 {
		if !s.isStrict {
			return s
		}
		err = errors.New("the application has no store that chaosctl can read")
	}
	c.rec.withHistory(func(h *history.History) {
		h.Database = cmp.Or(h.Database, &history.Database{IsJudged: true, IsGuaranteed: s.isStrict, Except: s.except})
		if err != nil {
			h.Database.Problem = err.Error()
		}
	})
	if err != nil {
		s.closeSources(false)
	}
	return s
}

// usesSQLite tries each operation until one has written to a database. A schedule with faults at the proxy relies on the warm-up.
func (c *chain) usesSQLite(ctx context.Context) bool {
	for _, name := range c.work.load.workload.Operations {
		if !c.requests.sqlite.HasSeenDatabase() && (c.plan.Sweep != nil || c.requests.proxy == nil) {
			c.work.load.clients.SendOne(ctx, name)
		}
	}
	return c.requests.sqlite.HasSeenDatabase()
}

func (s *stores) openSQL(ctx context.Context, databases []sqlstate.Server) (err error) {
	if len(databases) > 0 {
		if s.sql, err = sqlstate.OpenFeed(ctx, databases, s.except); err != nil {
			return err
		}
		s.sources = append(s.sources, s.sql)
		s.showsReads[s.sql] = true
	}
	for _, d := range databases {
		s.isRead[d.Role], s.isWhole[d.Role] = true, true
	}
	return nil
}

// openStore leaves the role unread if that fails. The other sources can still show damage.
func (s *stores) openStore(ctx context.Context, server feed.Server) {
	open := redisfeed.Open
	if server.Engine == feed.MongoDB {
		open = mongofeed.Open
	}
	source, err := open(ctx, server, s.isExcepted)
	if err != nil {
		s.whyUnread[server.Role] = fmt.Sprintf(" (%v)", err)
		return
	}
	s.sources = append(s.sources, source)
	s.isRead[server.Role] = true
	// Redis also has keys that expire, and scripts.
	s.isWhole[server.Role] = server.Engine == feed.MongoDB
	s.showsReads[source] = server.Engine == feed.MongoDB
}

func (s *stores) isExcepted(table, column string) bool {
	o := sqlstate.Object{Table: table}
	if column != "" {
		o.Kind, o.Name = sqlstate.KindColumn, column
	}
	return o.Matches(s.except)
}

// closeSources leaves the triggers in place if no later round and no later cycle can meet them.
func (s *stores) closeSources(isLastUse bool) {
	if s.sql != nil && isLastUse {
		s.sql.Disconnect()
	}
	for _, source := range s.sources {
		source.Close()
	}
	s.sources = nil
	clear(s.isRead)
}

// rolesByHost finds none in a lab whose nodes share an address.
func (s scope) rolesByHost() map[string]string {
	hosts := each.Map(s.nodes.configs()[0].Addresses, func(address string) string {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return address
		}
		return host
	})
	roles := map[string]string{}
	for node, host := range hosts {
		if each.Count(hosts, func(other string) bool { return other == host }) == 1 {
			roles[host] = s.plan.System.Roles.Of(node).Name
		}
	}
	return roles
}

// TakeChanges implements sweep.Service.
func (s *sweepStage) TakeChanges(ctx context.Context) (changes []sweep.Change, _ error) {
	for _, source := range s.sources {
		taken, err := source.Take(ctx)
		for _, raw := range taken {
			c, parseErr := s.parse(raw)
			c.ShowsReads = s.showsReads[source]
			err = cmp.Or(err, parseErr)
			if raw.Class == feed.Stored || !s.isExcepted(raw.Table, "") {
				changes = append(changes, c)
			}
		}
		if err != nil {
			s.closeSources(false)
			return nil, err
		}
	}
	return changes, nil
}

func (s *sweepStage) parse(raw feed.Change) (c sweep.Change, err error) {
	s.taken++
	role := cmp.Or(raw.Role, s.hosts[raw.Client])
	s.hasChanged[role] = true
	s.hasStored = s.hasStored || raw.Class == feed.Stored
	c = sweep.Change{Key: -1, Transaction: cmp.Or(raw.Transaction, fmt.Sprint(s.taken)), IsOfWorker: s.isWorker(role)}
	client := net.ParseIP(raw.Client)
	c.IsOfTests = role == "" && len(s.hosts) > 0 && client != nil && !client.IsLoopback()
	c.Table = s.plan.Redactor.Pattern(raw.Table)
	c.Class = raw.Class
	if raw.Old != nil {
		c.Old, c.Key, err = rows.Parse(raw.Old, s.keys, time.Now())
	}
	if raw.New != nil && err == nil {
		c.New, c.Key, err = rows.Parse(raw.New, s.keys, time.Now())
	}
	c.Identify(raw.Key)
	return c, err
}

// isWorker reports whether a role is a client of others. A service that the application calls works within its step.
func (s *sweepStage) isWorker(role string) bool {
	nodes := s.plan.System.Roles.Members(role)
	return len(nodes) > 0 && slices.Contains(s.workers, nodes[0]) && !slices.ContainsFunc(nodes, s.isCalled)
}
