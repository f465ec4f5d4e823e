package replica

// Watcher is notified when a watched partition has new data or the replica's role changes.
type Watcher interface {
	Moved(w *Watch)
}

// Watch is a Watcher's registration with one partition. The watcher owns it and may reuse it after
// Unwatch.
type Watch struct {
	Owner      Watcher
	list       *watchList
	prev, next *Watch
}

// Unwatch ends the watch. It does nothing if the watch is not registered.
func (w *Watch) Unwatch() {
	if w.list == nil {
		return
	}
	if w.prev != nil {
		w.prev.next = w.next
	} else {
		w.list.first = w.next
	}
	if w.next != nil {
		w.next.prev = w.prev
	} else {
		w.list.last = w.prev
	}
	w.list, w.prev, w.next = nil, nil, nil
}

type watchList struct {
	first, last *Watch
}

func (l *watchList) add(w *Watch) {
	w.Unwatch()
	w.list, w.prev, w.next = l, l.last, nil
	if l.last != nil {
		l.last.next = w
	} else {
		l.first = w
	}
	l.last = w
}

// notify calls the currently registered watchers, oldest first. A callback may end watches of its
// own Watcher, but not watches of another Watcher.
func (l *watchList) notify() {
	end := l.last
	for w := l.first; w != nil; {
		next, last := w.next, w == end
		w.Owner.Moved(w)
		if last {
			return
		}
		w = next
	}
}

// end removes every watch and notifies its owner one last time.
func (l *watchList) end() {
	for l.first != nil {
		w := l.first
		w.Unwatch()
		w.Owner.Moved(w)
	}
}
