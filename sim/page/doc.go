// Package page renders a recorded run as a self-contained HTML timeline with one lane per node,
// which can be zoomed, panned and searched, and a view of one partition's replicas at the cursor.
//
// Write combines page.html, the style sheets, the run as JSON, the modules of sim/page/pagekit,
// and these:
//
//	model.js       events, time index and search
//	history.js     partition histories and the cursor
//	view.js        visible time range and layout
//	likelihood.js  the failure's likelihood over time, for a run with an Analysis
//	draw.js        canvas rendering
//	axis.js        visible offsets
//	partition.js   partition panel, stepping and URL fragment
//	page.js        side panel; mouse, touch and keyboard input
//
// The modules are joined into one script, so their top-level names must be unique and imports must
// not rename. The page's content security policy allows that script and the style by their hashes.
// The web console sends the same policy as a header, and replaces the navigation comment in
// page.html with a link.
//
// The page must not load external resources, and the package must not depend on the broker.
//
// The URL fragment holds the cursor, as #partition=orders-0&step=12 or with t=NANOSECONDS. The
// partitions of a recreated topic end in ~2, ~3 and so on. The leader and the ISR are those of the
// newest metadata on any node, while each role is the broker's own view. The metadata log and the
// gaps of compaction are not drawn. A truncated suffix stays visible until records that replace it
// are committed, and a broker that is down shows its log as it last was.
//
// Start with data.go, then model.js. See docs/internals/simulation.md.
package page
