package proxy

// IsHolding reports whether a request waits to be overtaken.
func (f *Fault) IsHolding() bool {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	return len(f.effect.(reorderer).held) > 0
}
