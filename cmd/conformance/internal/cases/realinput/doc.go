// Package realinput is the long check real-input.
//
// It builds a file of -bytes bytes by repeating text lines of at least 60 bytes from Go's source
// tree, /usr/share and /usr/lib. kcat, franz-go, the Java tools and the CLI each write it with
// every codec to a new topic, and the others must read back the same SHA-256. Finally, franz-go and
// the CLI each write the file while the broker is killed three times. No line may be lost or
// duplicated.
//
// Two clients and at most two topics are active at a time. 1 GiB takes about 20 minutes on two
// cores, and the check needs free space of about six times the file size.
package realinput
