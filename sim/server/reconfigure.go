package server

import "odradek/core/metadata/config"

// Reconfigure makes the next processes start with an edited Config, until restore is called. It
// returns an error if the settings are invalid.
func (n *Node) Reconfigure(edit func(*Config)) (restore func(), err error) {
	c, before := n.config, n.Static
	edit(&c)
	settings := c.Settings
	settings.Flags = append(c.identity(), settings.Flags...)
	static, _, err := config.Load(settings)
	if err == nil && len(c.Cluster) == 1 {
		static, _, err = static.WithQuorum()
	}
	if err != nil {
		return nil, err
	}
	n.Static = static
	return func() { n.Static = before }, nil
}
