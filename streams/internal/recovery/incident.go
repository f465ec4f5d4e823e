package recovery

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"odradek/client/manifest"
)

// differencesMax bounds the lines of an incident.
const differencesMax = 50

// difference is a way in which the results are not, or may not be, exactly once.
type difference struct {
	topic, format string
	text          string
	others        int // further partitions of the topic with such a difference
}

// differ adds a difference. Of those with one topic and format, only the first is described.
func (c *comparison) differ(topic, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	i := slices.IndexFunc(c.differences,
		func(d difference) bool { return d.topic == topic && d.format == format })
	if i < 0 {
		c.differences = append(c.differences, difference{topic: topic, format: format, text: text})
	} else if c.differences[i].text != text {
		c.differences[i].others++
	}
}

func (c *comparison) summary() (lines []string) {
	for i, d := range c.differences {
		if i == differencesMax {
			return append(lines, fmt.Sprintf("and %d more", len(c.differences)-i))
		}
		if d.others > 0 {
			d.text += fmt.Sprintf(" (and %d more in this topic)", d.others)
		}
		lines = append(lines, d.text)
	}
	return lines
}

// restoreID identifies what is compared: the restored topics, offsets, losses and the topology.
func (c *comparison) restoreID() string {
	topology := c.Graph.Describe()
	data := []byte(topology.Hash())
	for _, name := range c.Names {
		if t := c.Ancestry[name]; len(t.Ancestors) > 0 {
			data = append(data, t.ID[:]...)
		}
	}
	for _, o := range c.offsets {
		data = fmt.Appendln(data, o.Offset, o.Metadata)
	}
	for _, l := range c.losses {
		data = append(data, l.key...)
	}
	return digest(data)
}

// decide records the differences for the operator and fails, unless the incident with an ID has
// been accepted, or neither this comparison nor an earlier one has found any.
func (c *comparison) decide(id string) error {
	recorded, err := c.Log.Incidents()
	if err != nil {
		return err
	}
	incident := manifest.Incident{ID: id, Differences: c.summary()}
	var last manifest.Incident
	for _, last = range recorded {
		if last.ID == id && last.Accepted {
			return nil
		}
		if last.ID == id && len(c.differences) == 0 {
			incident = last
		}
	}
	if len(incident.Differences) == 0 {
		return nil
	}
	if last.ID != id || !slices.Equal(last.Differences, incident.Differences) {
		if err := c.Log.Record(incident); err != nil {
			return err
		}
	}
	return &manifest.IncidentError{Application: c.Graph.Application, Incident: incident}
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}
