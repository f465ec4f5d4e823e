// Package clitest holds the fixtures and assertions that the tests of several command packages
// share.
package clitest
