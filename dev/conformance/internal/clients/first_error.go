package clients

import "sync"

// FirstError keeps the first error that concurrent callbacks report.
type FirstError struct {
	lock sync.Mutex
	err  error
}

// Set stores err unless an error is already stored.
func (f *FirstError) Set(err error) {
	f.lock.Lock()
	defer f.lock.Unlock()
	if f.err == nil {
		f.err = err
	}
}

// Get returns the stored error, or nil.
func (f *FirstError) Get() error {
	f.lock.Lock()
	defer f.lock.Unlock()
	return f.err
}
