// Package editdistance measures how much two strings differ, for spelling suggestions. The
// deterministic packages import it, so it must stay free of state.
package editdistance
