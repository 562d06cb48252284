package attach

import (
	"context"
	"errors"
	"os"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/claim"
)

// Session is a service with its lab and its clients, outside a campaign.
type Session struct {
	Lab     lab.Lab
	Cluster lab.Cluster // nil before Adopt
	Configs []cluster.NodeConfig

	closers []func(context.Context) error
}

// Open opens the lab of a service and connects its clients. The quorum is that of cluster.NodeConfig.
func Open(ctx context.Context, place lab.Kind, server Server, quorum int) (*Session, error) {
	return connect(ctx, place, server, quorum, claim.Holder())
}

// Adopt gives the session its cluster, which it then closes.
func (s *Session) Adopt(c lab.Cluster) {
	s.Cluster = c
	s.closers = append(s.closers, c.Close)
}

func (s *Session) addCluster(server Server) error {
	c, err := s.Lab.NewCluster(Adapter(server), s.Configs, "")
	if err == nil {
		s.Adopt(c)
	}
	return err
}

func connect(ctx context.Context, place lab.Kind, server Server, quorum int, holder string) (_ *Session, err error) {
	s := &Session{}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close(ctx))
		}
	}()
	if s.Lab, err = place.Open(ctx, place.Attached); err != nil {
		return nil, err
	}
	s.closers = append(s.closers, func(context.Context) error { return s.Lab.Close() })
	release, err := Hold(ctx, s.Lab, place.Attached, holder)
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, func(context.Context) error { release(); return nil })
	addresses := make([]string, place.Attached)
	for i := range addresses {
		addresses[i] = s.Lab.Address(i)
		s.Configs = append(s.Configs, cluster.NodeConfig{Index: i, Addresses: addresses, Quorum: quorum})
	}
	if connector, ok := Adapter(server).(cluster.Connector); ok {
		dir, err := os.MkdirTemp("", "chaosctl-client")
		if err != nil {
			return nil, err
		}
		s.closers = append(s.closers, func(context.Context) error { return os.RemoveAll(dir) })
		disconnect, err := connector.Connect(ctx, s.Configs, dir)
		if err != nil {
			return nil, err
		}
		s.closers = append(s.closers, func(context.Context) error { return disconnect() })
	}
	return s, nil
}

// Close ignores the end of ctx.
func (s *Session) Close(ctx context.Context) (err error) {
	for _, closer := range slices.Backward(s.closers) {
		err = errors.Join(err, closer(context.WithoutCancel(ctx)))
	}
	return err
}
