// Package healingconfig names the settings of self-healing and interprets their values, for brokers
// and tools. core/metadata/config has their definitions.
package healingconfig
