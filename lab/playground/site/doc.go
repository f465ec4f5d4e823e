// Package site is the playground's web page and its HTTP transport. `make site` copies the same
// files beside the program in ../wasm, which then answers the page's requests from a worker.
//
// The page owns the scenario's text, and every action adds a line to it. Its modules, in static/:
//
//	main.js        startup, toolbar and keyboard shortcuts
//	protocol.js    the types of package playground's JSON
//	transport.js   requests over HTTP, or to worker.js
//	session.js     the text, the current step, undo and cached views
//	storage.js     browser storage, links and files
//	playback.js    Play and Pause
//	motion.js      travelling messages, election timers and the clock
//	variants.js    the choice of the protocol
//	render.js      updates that keep the keyboard focus
//	steps.js       the steps and their story
//	editor.js      the editor for the whole text
//	options.js     the form for the options of one step
//	command.js     the command line and the help
//	cluster.js     the diagram of nodes and links
//	actions.js     the buttons for the selected node
//	partitions.js  replicas and records
//	panels.js      messages, groups, transactions and counters
//	quorum.js      the voters and their metadata logs
//	course.js      lessons, predictions and tasks
//	reports.js     the timeline and Porcupine's page, shown in report.html
//
// The static site is a download of about 10 MB. Most actions take about 20 ms in both forms (`make
// playground-bench`), but long waits are slower in WebAssembly.
//
// The page loads nothing from another origin, and uses only relative URLs. Only the course's own
// prose is parsed as HTML. See docs/lab/playground.md.
package site
