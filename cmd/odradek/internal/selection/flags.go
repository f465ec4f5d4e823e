package selection

import (
	"github.com/spf13/cobra"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
)

// TopicFlag adds the repeatable --topic flag, whose values ParseTopicFlags parses.
func TopicFlag(command *cobra.Command) *[]string {
	return command.Flags().StringArray("topic", nil,
		"select a `TOPIC`, or partitions such as orders:0,2-4; repeatable")
}

// TopicsOrAll adds --topic and --all, of which exactly one is required. The returned function
// parses them, and returns nil for --all.
func TopicsOrAll(command *cobra.Command) func() (admin.Assignment, error) {
	topics := TopicFlag(command)
	all := command.Flags().Bool("all", false, "select all partitions")
	return func() (admin.Assignment, error) {
		if *all == (len(*topics) > 0) {
			return nil, cli.Usagef("specify either --topic or --all")
		}
		return ParseTopicFlags(*topics)
	}
}
