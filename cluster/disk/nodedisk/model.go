package nodedisk

import (
	"errors"
	"io"
	"sync/atomic"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/metrics/history"
)

// modelled is an ordinary directory, whose node a model follows.
type modelled struct {
	model    atomic.Pointer[durable.Model]
	dir      string
	hook     *callhook.Node
	isHooked bool        // false in a control without the hook
	cut      durable.Cut // of the last Freeze
}

func onModel(hook *callhook.Node, dir string) *modelled {
	d := &modelled{dir: dir, hook: hook}
	d.model.Store(durable.New(dir))
	d.isHooked = hook.FollowAll(func(e filecall.Effect, hasWaited bool) <-chan struct{} { return d.model.Load().Follow(e, hasWaited) })
	return d
}

// reset begins a new model, after the drive below it was mounted again.
func (d *modelled) reset() { d.model.Swap(durable.New(d.dir)).Close() }

func (d *modelled) Sync() error {
	d.model.Load().Sync()
	return nil
}

func (d *modelled) Arm() error {
	d.model.Load().Arm()
	return nil
}

func (d *modelled) Freeze(patience time.Duration, cut durable.Cut) (release func(), err error) {
	d.cut = cut
	d.model.Load().Freeze(patience)
	return d.model.Load().Thaw, nil
}

// Thaw leaves the calls waiting, because a kill ends their wait. A sync that went on now would count although it never runs.
func (d *modelled) Thaw() error { return nil }

func (d *modelled) Restore(node int) (Outcome, error) {
	if !d.isHooked {
		d.model.Load().Blind("the node ran without the hook on its calls")
	}
	d.hook.NoteLoss()
	keyed := findKeys(d.dir)
	loss, err := d.model.Load().Cut(d.cut)
	o := Outcome{Facts: map[string]int64{history.DisksModelled: 1}}
	if loss.Blindness != "" {
		o.Facts[history.DisksUnseen] = 1
		o.Limit = blindLimit(loss.Blindness)
		return o, err
	}
	if len(loss.Kept) > 0 {
		o.Facts[history.DisksUnexplained] = 1
		o.Limit = keptLimit(loss.Kept[0])
	}
	if !d.hook.RingRefusedAt().IsZero() {
		o.Note = RingRefused
	}
	o.IsCut = true
	o.Unsynced = loss.Unsynced(node)
	keyed.mark(o.Unsynced)
	o.Facts[sectorsLost] = int64(loss.SectorsLost)
	o.Facts[sectorsKept] = int64(loss.SectorsKept)
	if d.cut.TearsAppends {
		o.Facts[appendsTorn] = int64(len(loss.TornAppends))
	}
	return o, err
}

func (d *modelled) Suspend() (resume func()) { return func() {} }

func (d *modelled) Fill() (filler io.Closer, bytes int64, err error) {
	return nil, 0, errors.New("it needs a simulated disk, and so root and " + simdisk.FUSEDevice)
}

func (d *modelled) HasAborted() bool { return false }

func (d *modelled) Drive() diskcalls.Drive { return nil }

func (d *modelled) Close() error {
	d.model.Load().Close()
	return nil
}
