package admin

// Key is the state of the network's current key for policies. All numbers are of shares, and 0 if there is no key.
type Key struct {
	Held   int `json:"held"`   // by this node
	Needed int `json:"needed"` // to open a file
	Spare  int `json:"spare"`  // that the key can still lose

	Line    string `json:"line,omitempty"`    // all that in words; "" if no policy has ever needed a key
	Warning string `json:"warning,omitempty"` // what is wrong, and what to do
}
