// Wordcount counts the words in the topic "lines", and writes each new count to the topic "counts"
// as decimal text, exactly once. It connects to $ODRADEK_BOOTSTRAP, or else to 127.0.0.1:9092.
// See docs/guides/streams.md.
package main
