package describe

import (
	"cmp"
	"time"
)

// service is a compiled Definition. It is immutable, and adapters use nothing else of the description.
type service struct {
	topology *topology
	launcher *launcher
	requests *requests
	cookies  cookiePolicy
	tls      tlsFiles

	driver   *lastingClient // nil without a persistent client
	isRouted bool           // the driver chooses the node of a request

	hasQueues  bool
	log        *logSection // nil unless the queues are a log
	redelivery time.Duration

	mayRepeatEvents bool
	lockTTL         time.Duration // 0 without locks
}

// compile accepts a definition with mistakes, which the parts report when they are checked or used.
func compile(d *Definition) *service {
	t := newTopology(d)
	compiled := compileRequests(d)
	return &service{
		topology:   t,
		launcher:   newLauncher(d, t),
		requests:   compiled,
		cookies:    newCookiePolicy(d, compiled.operations),
		tls:        tlsFiles{settings: *cmp.Or(d.TLS, &tlsSettings{}), folder: cmp.Or(d.tlsFolder, d.folder), topology: t},
		driver:     copyOf(d.Client),
		isRouted:   d.routing == driverRouting,
		hasQueues:  d.Guarantees.Delivery != "",
		log:        copyOf(d.Queue),
		redelivery: cmp.Or(d.Guarantees.Redelivery, defaultRedelivery),

		mayRepeatEvents: d.Watch != nil && d.Watch.Delivery == atLeastOnce,
		lockTTL:         cmp.Or(d.Lock, &lockSection{}).TTL,
	}
}

// copyOf returns a shallow copy of an optional section.
func copyOf[T any](section *T) *T {
	if section == nil {
		return nil
	}
	return new(*section)
}
