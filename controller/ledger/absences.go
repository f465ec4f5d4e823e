package ledger

import (
	"strconv"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// Place is a log directory of a broker, or the whole broker if Dir is zero.
type Place struct {
	Broker kafka.BrokerID
	Dir    record.UUID
}

// Absence is a lower bound of the time for which a place has been unavailable without interruption.
// Controllers add up their monotonic time, so no wall clock is involved.
type Absence struct {
	Place
	Elapsed time.Duration
}

// Put returns the record that stores the absence.
func (a Absence) Put() record.Record {
	return put(absencesID, a.key(), new(strconv.FormatInt(a.Elapsed.Milliseconds(), 10)))
}

// DeleteAbsence returns the record that removes the absence of a place.
func DeleteAbsence(p Place) record.Record { return put(absencesID, p.key(), nil) }

// Absences returns all absences.
func Absences(img *image.Image) (all []Absence) {
	for _, entry := range entries(img, absencesID).Entries() {
		broker, dir, _ := strings.Cut(entry.Name, ":")
		id, _ := strconv.ParseInt(broker, 10, 32) // the key is compared below
		uuid, _ := kafka.ParseTopicID(dir)
		place := Place{kafka.BrokerID(id), record.UUID(uuid)}
		millis, err := strconv.ParseInt(entry.Value, 10, 64)
		if err == nil && place.key() == entry.Name {
			all = append(all, Absence{place, kafka.Milliseconds(millis)})
		}
	}
	return all
}

func (p Place) key() string {
	return strconv.Itoa(int(p.Broker)) + ":" + kafka.TopicID(p.Dir).String()
}
