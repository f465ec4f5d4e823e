// Package consume implements `odradek consume`: read records, alone or in a consumer group, and
// print them.
package consume
