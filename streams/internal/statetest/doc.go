// Package statetest is the contract test that every state.Backend must pass.
// Only tests import it.
package statetest
