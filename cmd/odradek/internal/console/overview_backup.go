package console

import (
	"cmp"
	"slices"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

type backupPage struct {
	web.List[admin.Exposure]
	Probed  bool
	Summary string
}

// showBackup lists what each topic would lose with all disks, largest first.
func showBackup(r *web.Request) error {
	s, err := observe(r)
	if err != nil {
		return err
	}
	all := s.Exposures()
	page := backupPage{Probed: s.Probed, Summary: all.Summary()}
	all = web.Search(r, all, func(e admin.Exposure) string { return e.Topic })
	slices.SortStableFunc(all, func(a, b admin.Exposure) int { return cmp.Compare(b.Bytes, a.Bytes) })
	page.List = web.Paginate(r, all)
	return r.Render(web.Page{Template: "backup.html", Title: "Backup", Data: page})
}
