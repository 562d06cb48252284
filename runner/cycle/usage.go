package cycle

import (
	"context"
	"sync"

	"chaosctl/metrics/history"
)

// usageSampler measures the resources that the nodes use, while the cycle goes on.
type usageSampler struct {
	rec   *recorder
	nodes *nodeSet

	sampling sync.WaitGroup // appends to samples
	samples  []history.ResourceUsage
	usedCPU  map[int]float64 // by process id: the seconds that belong to earlier cycles
}

// resetCPU leaves out the CPU time that the nodes have used so far.
func (s *usageSampler) resetCPU(ctx context.Context) {
	s.usedCPU = map[int]float64{}
	for _, n := range s.nodes.all() {
		s.usedCPU[n.Process().PID()] = n.Usage(ctx).CPUSeconds
	}
}

// sample measures all nodes in the background. Call await before a node starts or ends.
func (s *usageSampler) sample(ctx context.Context) {
	s.await()
	s.sampling.Go(func() {
		for i, n := range s.nodes.all() {
			at := s.rec.elapsed()
			u := n.Usage(ctx)
			u.CPUSeconds = max(0, u.CPUSeconds-s.usedCPU[n.Process().PID()])
			s.samples = append(s.samples, history.ResourceUsage{
				Node: history.NodeName(i), At: at, PID: n.Process().PID(),
				DiskBytes: u.DiskBytes, RSSBytes: u.RSSBytes, CPUSeconds: u.CPUSeconds, OpenFiles: u.OpenFiles, AtFileLimit: u.AtFileLimit,
				PooledFiles: u.PooledFiles,
			})
		}
	})
}

// sampleRepetition measures all nodes after a repetition of the load, and waits for that.
func (s *usageSampler) sampleRepetition(ctx context.Context) {
	s.await()
	first := len(s.samples)
	s.sample(ctx)
	s.await()
	for i := first; i < len(s.samples); i++ {
		s.samples[i].Repeated = ctx.Err() == nil // an interrupted repetition proves nothing
	}
}

func (s *usageSampler) await() { s.sampling.Wait() }

// record puts all samples into the history.
func (s *usageSampler) record() {
	s.await()
	s.rec.history.Usage = s.samples
}
