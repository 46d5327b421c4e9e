#include "net/connection/flight.h"

#include <sys/param.h>

#include "net/connection/yamux.h"

/* Tunnels on one line could raise each other's flight.least_ms in turn, so that stops here. */
#define RAISED_MAX_MS 600

static uint64_t in_flight(uint32_t credit)
{
	return credit < FLIGHT_WINDOW ? FLIGHT_WINDOW - credit : 0;
}

static void end_measurement(struct flight *flight, uint64_t now_ms)
{
	const uint64_t took_ms = now_ms - flight->began_ms + 1;
	uint64_t fitting;

	if (flight->least_ms == 0 || took_ms < flight->least_ms)
		flight->least_ms = took_ms;
	/* At the lowest limit, a longer time is due to another route or to other traffic. */
	if (flight->limit == FLIGHT_MIN && flight->measured < 2 * (uint64_t)FLIGHT_MIN)
		flight->least_ms = MAX(flight->least_ms, MIN(took_ms, RAISED_MAX_MS));
	fitting = flight->measured * (flight->least_ms + FLIGHT_DELAY_MS) / took_ms;
	/* A line can pass a short burst faster than a long one, so the limit at most doubles. */
	fitting = MIN(fitting, 2 * flight->measured);
	if (fitting < flight->measured || fitting > flight->limit)
		flight->limit = MAX(fitting, FLIGHT_MIN);
	flight->measured = 0;
}

size_t flight_room(struct flight *flight, uint32_t credit, uint64_t now_ms)
{
	const uint64_t flying = in_flight(credit);

	if (flight->limit == 0 && credit <= YAMUX_WINDOW)
		return credit;
	if (flight->limit == 0)
		flight->limit = FLIGHT_MIN;
	if (flight->measured > 0 && flying < flight->sent_since + FLIGHT_STEP)
		end_measurement(flight, now_ms);
	return flying < flight->limit ? (size_t)(flight->limit - flying) : 0;
}

void flight_note_sent(struct flight *flight, size_t n, uint32_t credit, uint64_t now_ms)
{
	/* The bytes of one burst are measured together. */
	if (flight->measured > 0 && now_ms > flight->began_ms + 1) {
		flight->sent_since += n;
	} else if (flight->measured > 0) {
		flight->measured += n;
	} else if (flight->limit > 0 && n >= FLIGHT_STEP && in_flight(credit) >= FLIGHT_MIN) {
		/* With fewer new bytes, the credit for older ones could end the measurement. */
		flight->measured = in_flight(credit);
		flight->sent_since = 0;
		flight->began_ms = now_ms;
	}
}
