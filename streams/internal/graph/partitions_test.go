package graph

import (
	"maps"
	"strings"
	"testing"

	"odradek/client/manifest"
)

func read(b *Builder, topic *Topic) *Node {
	n := b.AddNode("From")
	n.Reads = topic
	return n
}

func repartition(parent *Node, name string) *Node {
	sink := parent.Builder.AddNode("To", parent)
	sink.Writes = parent.Builder.AddRepartition(name, manifest.Format{})
	return read(parent.Builder, sink.Writes)
}

func TestResolve(t *testing.T) {
	const x, y, s = "app-x-repartition", "app-y-repartition", "app-s-changelog"
	for _, test := range []struct {
		name  string
		build func(b *Builder, two, five *Node)
		want  Partitions // nil if Resolve must report a co-partitioning error
	}{
		{"join", func(b *Builder, two, five *Node) { b.AddNode("Join", two, five) }, nil},
		{"shared store", func(b *Builder, two, five *Node) {
			two.Use(b.AddStore(Store{Name: "s"}))
			five.Use(two.Stores...)
		}, nil},
		{"shared global store", func(b *Builder, two, five *Node) {
			two.Use(b.AddStore(Store{Name: "s", Global: true, Changelog: "g"}))
			five.Use(two.Stores...)
		}, Partitions{}},
		{"merge", func(b *Builder, two, five *Node) {
			merge := b.AddNode("Merge", two, five)
			merge.Interleaves = true
			repartition(repartition(merge, "x"), "y").Use(b.AddStore(Store{Name: "s"}))
		}, Partitions{x: 5, y: 5, s: 5}},
		{"one side repartitioned", func(b *Builder, two, five *Node) {
			b.AddNode("Join", two, repartition(five, "x"))
		}, Partitions{x: 2}},
		{"both sides repartitioned", func(b *Builder, two, five *Node) {
			b.AddNode("Join", repartition(two, "x"), repartition(five, "y"))
		}, Partitions{x: 5, y: 5}},
		{"explicit count", func(b *Builder, two, five *Node) {
			three := repartition(five, "x")
			three.Reads.Partitions = 3
			b.AddNode("Join", two, three)
		}, nil},
	} {
		b := NewBuilder("app")
		test.build(b, read(b, b.Topic("two")), read(b, b.Topic("five")))
		g, err := b.Build()
		if err != nil {
			t.Fatal(err)
		}
		got, err := g.Resolve(Partitions{"two": 2, "five": 5})
		delete(got, "two")
		delete(got, "five")
		mismatch := err != nil && strings.Contains(err.Error(), "must be co-partitioned")
		if mismatch != (test.want == nil) || !maps.Equal(got, test.want) {
			t.Errorf("%s: got %v, %v; want %v", test.name, got, err, test.want)
		}
	}
}

func TestUpstream(t *testing.T) {
	b := NewBuilder("app")
	last := repartition(repartition(read(b, b.Topic("in")), "x"), "y")
	read(b, b.Topic("unrelated"))
	g, err := b.Build()
	if err != nil {
		t.Fatal(err)
	}
	got := g.Upstream(g.Reader(last.Reads.Name))
	if len(got) != 2 || got[0].Name != "app-x-repartition" || got[1].Name != "in" {
		t.Errorf("got %v, want app-x-repartition and in", got)
	}
}
