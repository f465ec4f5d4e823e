package franz

import (
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Without optionsLock, this test fails under the race detector.
func TestClientsShareOptions(t *testing.T) {
	shared := []kgo.Opt{kgo.ProducerBatchCompression(kgo.SnappyCompression())}
	var calls sync.WaitGroup
	for range 4 {
		calls.Go(func() {
			if err := validateOptions(shared); err != nil {
				t.Error(err)
			} else if client, err := clientWith(shared); err != nil {
				t.Error(err)
			} else {
				client.Close()
			}
		})
	}
	calls.Wait()
}
