// Package page renders a recorded run as a self-contained HTML timeline with one lane per node,
// which can be zoomed, panned and searched.
//
// Write combines page.html, page.css, the run's events as JSON, and four scripts that share a
// scope:
//
//	model.js    events, time index and search
//	view.js     visible time range and layout
//	draw.js     canvas rendering
//	page.js     side panel; mouse, touch and keyboard input
//
// The page must not load external resources, and the package must not depend on the broker.
//
// Start with data.go, then model.js. See docs/simulation.md.
package page
