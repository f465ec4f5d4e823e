package process

import (
	"os"
	"strings"
	"sync"
)

// tailBytes is how much of a log an error quotes.
const tailBytes = 4000

// Tail returns the end of a log file, or the reason why it cannot be read.
func Tail(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(end(text)))
}

// tail keeps the end of what is written to it.
type tail struct {
	mutex sync.Mutex
	text  []byte
}

func (t *tail) Write(data []byte) (int, error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.text = end(append(t.text, data...))
	return len(data), nil
}

func (t *tail) String() string {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return strings.TrimSpace(string(t.text))
}

func end(text []byte) []byte { return text[max(0, len(text)-tailBytes):] }
