package spellings

import "io"

// newlineReader converts CRLF and CR to LF, because Kafka's tools end a line at any of the three.
type newlineReader struct {
	in      io.Reader
	afterCR bool
}

// Read implements io.Reader.
func (r *newlineReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	kept := p[:0]
	for _, b := range p[:n] {
		switch {
		case b == '\r':
			kept = append(kept, '\n')
		case b != '\n' || !r.afterCR:
			kept = append(kept, b)
		}
		r.afterCR = b == '\r'
	}
	return len(kept), err
}
