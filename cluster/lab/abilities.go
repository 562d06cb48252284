package lab

import "slices"

// Can reports whether the lab has a capability.
func (k Kind) Can(c Capability) bool { return slices.Contains(k.Capabilities, c) }

// IsDisposable reports whether the lab makes new clusters, whose data a campaign may destroy without consent.
func (k Kind) IsDisposable() bool { return k.Attached == 0 }

// ScalesLocally reports whether the lab can run as many clusters at a time as this host has room for.
func (k Kind) ScalesLocally() bool {
	return k.IsDisposable() && k.Machines == 0 && (k.Sandboxed || k.SharesHost)
}

// HasPrivateMounts reports whether the lab has a /run and mounts of its own, which end with it.
func (k Kind) HasPrivateMounts() bool { return k.Sandboxed }
