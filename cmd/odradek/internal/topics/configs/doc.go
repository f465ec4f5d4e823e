// Package configs implements `odradek configs`: describe and alter the configs of topics, brokers
// and other resources.
package configs
