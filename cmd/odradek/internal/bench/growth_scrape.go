package bench

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
)

func growSeries(t *trial) {
	if !t.hasMetrics {
		t.check(errSkipped)
	}
	t.startCoordinator(groupCoordinator)
	topic := t.createTopic("orders", 16)
	t.commitGroups(t.size, topic)
	offsets := t.size * topic.partitions
	exported := t.scrape()
	if exported == 0 || exported > offsets {
		t.expect("offsets in the scrape", offsets, exported)
	} else if exported < offsets { // a broker may limit its series
		t.note = fmt.Sprintf("the scrape has %s of %s offsets",
			formatCount(exported), formatCount(offsets))
	}
}

// scrape is a step that reads /metrics if the broker has it, and returns the number of committed
// offsets in it.
func (t *trial) scrape() int {
	if !t.hasMetrics {
		return 0
	}
	t.step("scrape")
	offsets, err := readMetrics(t.ctx, t.cluster.metrics)
	t.check(err)
	return offsets
}

func readMetrics(ctx context.Context, address string) (offsets int, _ error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	transport := &http.Transport{DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("/metrics returned %s", response.Status)
	}
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		if string(lines.Bytes()) == "odradek_offsets_scrape_success 0" {
			return 0, errors.New("the broker could not collect its topic and group metrics")
		}
		if bytes.HasPrefix(lines.Bytes(), []byte("kafka_consumergroup_current_offset{")) {
			offsets++
		}
	}
	return offsets, lines.Err()
}

func listens(address string) bool {
	socket, err := net.Dial("tcp", address)
	if err != nil {
		return false
	}
	socket.Close()
	return true
}
