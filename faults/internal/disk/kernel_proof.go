package disk

import (
	"context"
	"fmt"
	"sync"
)

// kernelLimit says what a fault leaves out on a kernel that has failed its proof. A service would be blamed for that kernel's losses.
const kernelLimit = "this host's kernel loses synced data after an error of the drive, so disk faults only filter system calls: " +
	"they miss mmap, O_DSYNC, AIO and io_uring, and a failed sync loses no data"

// kernelProof finds out once whether the writes of a simulated drive may fail on this host.
type kernelProof struct {
	try func(ctx context.Context, dir string) (bool, error) // simdisk.KeepsSyncsAfterErrors

	mu     sync.Mutex
	result *bool // nil until a try has ended without an error
}

func (p *kernelProof) holds(ctx context.Context, dir string) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.result == nil {
		keeps, err := p.try(ctx, dir)
		if err != nil {
			return false, fmt.Errorf("prove that the disk keeps synced data after an error: %w", err)
		}
		p.result = &keeps
	}
	return *p.result, nil
}
