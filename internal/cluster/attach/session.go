package attach

import (
	"context"
	"errors"
	"os"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/claim"
)

// Session is a service with its lab and its clients, outside a campaign.
type Session struct {
	Lab     lab.Lab
	Cluster lab.Cluster // not started
	Configs []cluster.NodeConfig

	closers []func(context.Context) error
}

// Open opens the lab of a service and connects its clients. The quorum is that of cluster.NodeConfig.
func Open(ctx context.Context, place lab.Kind, server Server, quorum int) (*Session, error) {
	s, err := connect(ctx, place, server, quorum, claim.Holder())
	if err != nil {
		return nil, err
	}
	if err := s.addCluster(server); err != nil {
		return nil, errors.Join(err, s.Close(ctx))
	}
	return s, nil
}

func (s *Session) addCluster(server Server) (err error) {
	if s.Cluster, err = s.Lab.NewCluster(Adapter(server), s.Configs, ""); err == nil {
		s.closers = append(s.closers, s.Cluster.Close)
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
