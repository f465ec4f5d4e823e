package kraft

import (
	"time"

	"odradek/controller"
	"odradek/core/task"
)

// tokenCheckInterval is how often the active controller removes expired delegation tokens.
const tokenCheckInterval = time.Minute

// watchTokens schedules the removal of expired delegation tokens, if there are any tokens.
func (c *activeController) watchTokens() {
	if c.tokensWatched {
		return
	}
	for range c.image.Tokens() {
		loop := c.manager.World.Loop
		c.tokensWatched = true
		loop.NewTimer(func() { loop.Spawn("remove expired tokens", c.removeExpiredTokens) }).
			Set(loop.Now().Plus(tokenCheckInterval))
		return
	}
}

func (c *activeController) removeExpiredTokens(t *task.Task) {
	for c.runs() {
		before := c.image.Provenance().LastOffset
		// Until it is the manager's controller, c is starting and proposes without its lock.
		if c.manager.controller != c || !c.runDecision(t, controller.View.RemoveExpiredTokens) ||
			c.image.Provenance().LastOffset == before {
			c.tokensWatched = false
			c.watchTokens()
			return
		}
		t.Yield()
	}
}
