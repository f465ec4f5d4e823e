// Package topics implements `odradek topics`: create, list, describe, alter and delete topics.
package topics
