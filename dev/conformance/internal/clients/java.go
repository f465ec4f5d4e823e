package clients

import (
	"context"
	"fmt"
	"io"
	"os"

	"odradek/dev/conformance/internal/tools"
)

// Java is Kafka's console producer and console consumer.
type Java struct {
	Tools     *tools.Java
	Bootstrap string
}

// Name implements Client.
func (c *Java) Name() string { return "java" }

// Codecs implements Client.
func (c *Java) Codecs() []string { return AllCodecs }

// Produce implements Client.
func (c *Java) Produce(ctx context.Context, topic, codec, file string) error {
	in, err := os.Open(file)
	if err != nil {
		return err
	}
	defer in.Close()
	return tools.Stream(ctx, in, io.Discard, "java", c.Tools.Arguments("console-producer", []string{
		"--bootstrap-server", c.Bootstrap, "--topic", topic, "--compression-codec", codec,
		"--batch-size", "262144", "--request-timeout-ms", "30000"})...)
}

// Consume reads up to the current end offset. Without that limit, the console consumer would never
// exit.
func (c *Java) Consume(ctx context.Context, topic string, to io.Writer) error {
	client, err := (&Franz{c.Bootstrap}).Open()
	if err != nil {
		return err
	}
	end, err := EndOffset(ctx, client, topic)
	client.Close()
	if err != nil || end == 0 {
		return err
	}
	return tools.Stream(ctx, nil, to, "java", c.Tools.Arguments("console-consumer", []string{
		"--bootstrap-server", c.Bootstrap, "--topic", topic, "--partition", "0",
		"--offset", "earliest", "--max-messages", fmt.Sprint(end)})...)
}
