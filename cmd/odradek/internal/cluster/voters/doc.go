// Package voters implements `odradek voters`, which shows and changes the controller quorum.
package voters
