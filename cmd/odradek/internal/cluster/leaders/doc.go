// Package leaders implements `odradek leaders`, which shows and elects partition leaders.
package leaders
