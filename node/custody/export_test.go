package custody

// CountOrdered returns how many blobs and bytes count as ordered.
func (c *Custody) CountOrdered() (blobs int, bytes uint64) {
	return len(c.orders.blobs), c.orders.bytes
}
