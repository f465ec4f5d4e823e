package wiretag

import "github.com/twmb/franz-go/pkg/kmsg"

// Read returns the value of a tagged field.
func Read(tags *kmsg.Tags, number uint32) (value []byte, present bool) {
	tags.Each(func(tag uint32, field []byte) {
		if tag == number {
			value, present = field, true
		}
	})
	return value, present
}
