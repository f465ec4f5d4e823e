// Package configs reads the settings of a topic or broker and prepares them for display. It has no
// pages of its own, and never returns the value of a sensitive setting.
package configs
