package ledgercmd

// Apart returns the order with leave to send its messages in several transactions, one after the other.
func (o Order) Apart() Order {
	o.apart = true
	return o
}
