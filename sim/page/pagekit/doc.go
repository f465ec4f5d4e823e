// Package pagekit has the scripts and style sheets that the simulator's timeline and the playground
// share:
//
//	theme.css     colours and controls
//	dom.js        element construction
//	logs.js       the state of a partition's replicas
//	replicas.js   the table of replicas, with replicas.css
//
// A page imports them as if they were in its own directory; see rootDirs in tsconfig.json.
package pagekit
