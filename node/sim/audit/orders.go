package audit

// Undercharged records that honest nodes have stored a blob for an order that names a smaller size.
func (a *Auditor) Undercharged(size uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.violateLocked(Abused, "nodes have stored a blob of %d bytes for an order that names fewer", size)
}
