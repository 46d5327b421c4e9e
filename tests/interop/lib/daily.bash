# shellcheck shell=bash disable=SC2034,SC2154 # shared with the journeys
# Helpers for the journeys of daily backups. Load it after trouble. The journey sets $noon, the seconds until noon of day 0.

# set_day DAYS [SECONDS]: sets the peer's date, which is then $today.
set_day() {
	disturb 1 $((noon + $1 * 86400 + ${2:-0})) 0
	today=$(date -ud "$((noon + $1 * 86400)) seconds" +%F)
}

daily_says() {
	grep -q "$1" "$M/archive/daily"
}

# reported KIND [FILTER]: whether there is such a problem, with such facts.
reported() {
	jq -e "any(.kind == \"$1\" and (.facts | ${2:-true}))" "$M/health/problems.json"
}

is_calm() {
	! grep -iE 'backup|archive' "$M/health/problems"
}
