"""Measures what programs cost on several machines for some time, and prints a Markdown table.

A program is a process with its descendants, except those that are named as programs themselves.
Its traffic is the IP packets with its ports on the line of its machine. Multicast is left out,
because it does not leave a local network. Writes are counted at the disk, with those of the journal.
"""
import argparse
import collections
import glob
import os
import select
import socket
import struct
import sys
import time

PROGRAM_OF_PORT = {9096: 'pinfs', 4001: 'Kubo', 22000: 'Syncthing'}
TRAFFIC_TARGET_MB = 30
DAY_SECONDS = 86400
SECTOR_BYTES = 512
ETH_P_ALL = 3
ETHERNET_HEADER_BYTES = 14
IPV4, IPV6 = b'\x08\x00', b'\x86\xdd'
IPV6_HEADER_BYTES = 40
SOL_PACKET, PACKET_STATISTICS = 263, 6
RECEIVE_BUFFER_BYTES = 1 << 24
FRAME_BYTES_MAX = 1 << 17

Key = tuple[str, str]  # a machine and a program


def stat_fields(pid: int) -> list[str]:
    """Returns the fields of proc_pid_stat(5) from the third one on."""
    with open(f'/proc/{pid}/stat') as stat:
        return stat.read().rpartition(')')[2].split()


def status_number(folder: str, name: str) -> int:
    with open(f'{folder}/status') as status:
        return next((int(line.split()[1]) for line in status if line.startswith(name + ':')), 0)


def add_process(pid: int, sample: collections.Counter) -> None:
    """Adds the CPU time of a process and of its ended children, its memory, and its wakeups."""
    children_ticks = sum(map(int, stat_fields(pid)[13:15]))
    # This is the clock of clock_getcpuclockid(3). /proc has the time only in ticks.
    sample['cpu'] += time.clock_gettime(~pid << 3 | 2) + children_ticks / os.sysconf('SC_CLK_TCK')
    sample['memory'] += status_number(f'/proc/{pid}', 'VmRSS') * 1024
    for thread in glob.glob(f'/proc/{pid}/task/*'):
        sample['wakeups', thread] = status_number(thread, 'voluntary_ctxt_switches')


def sample_programs(programs: dict[int, Key]) -> dict[Key, collections.Counter]:
    samples = {key: collections.Counter() for key in programs.values()}
    for pid, (machine, program) in programs.items():
        if not os.path.exists(f'/proc/{pid}') or stat_fields(pid)[0] == 'Z':
            sys.exit(f'bench: {program} on the {machine} has ended')
    for pid in map(int, filter(str.isdigit, os.listdir('/proc'))):
        try:
            ancestor = pid
            while ancestor and ancestor not in programs:
                ancestor = int(stat_fields(ancestor)[1])
            if ancestor:
                add_process(pid, samples[programs[ancestor]])
        except OSError:
            pass  # The process has just ended.
    return samples


def written_bytes(folder: str) -> int:
    device = os.stat(folder).st_dev
    with open(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat') as stat:
        return int(stat.read().split()[6]) * SECTOR_BYTES


def program_of_frame(frame: bytes) -> str | None:
    is_multicast, kind = frame[0] & 1, frame[12:14]
    packet = frame[ETHERNET_HEADER_BYTES:]
    if is_multicast or kind not in (IPV4, IPV6):
        return None
    protocol, header_bytes = (packet[9], (packet[0] & 15) * 4) if kind == IPV4 else (packet[6], IPV6_HEADER_BYTES)
    if protocol not in (socket.IPPROTO_TCP, socket.IPPROTO_UDP):
        return None
    ports = struct.unpack_from('!HH', packet, header_bytes)
    return next((PROGRAM_OF_PORT[port] for port in ports if port in PROGRAM_OF_PORT), None)


def count_traffic(lines: list[list[str]], seconds: float) -> collections.Counter:
    """Returns the bytes that each program sends and receives in the next seconds."""
    machines = {}
    for machine, interface in lines:
        tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        tap.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
        tap.bind((interface, ETH_P_ALL))
        machines[tap] = machine
    traffic = collections.Counter()
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        for tap in select.select(list(machines), [], [], left)[0]:
            frame = tap.recv(FRAME_BYTES_MAX)
            traffic[machines[tap], program_of_frame(frame)] += len(frame) - ETHERNET_HEADER_BYTES
    for tap, machine in machines.items():
        dropped = struct.unpack('II', tap.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))[1]
        if dropped:
            print(f'bench: {dropped} packets of the {machine} were not counted', file=sys.stderr)
    return traffic


def measure(options: argparse.Namespace) -> dict[Key, dict[str, float]]:
    programs = {int(pid): (machine, program) for machine, program, pid in options.process}
    disks = {(machine, program): folder for machine, program, folder in options.disk}
    before = sample_programs(programs)
    written_before = {key: written_bytes(folder) for key, folder in disks.items()}
    traffic = count_traffic(options.line, options.seconds)
    costs = {}
    for key, after in sample_programs(programs).items():
        wakeups = sum(count - before[key][name] for name, count in after.items() if name[0] == 'wakeups')
        costs[key] = {'cpu': after['cpu'] - before[key]['cpu'], 'wakeups': wakeups, 'memory': after['memory']}
        if key[1] in PROGRAM_OF_PORT.values():
            costs[key]['traffic'] = traffic[key]
        if key in disks:
            costs[key]['written'] = written_bytes(disks[key]) - written_before[key]
    return costs


def short(number: float) -> str:
    """Returns the number with three significant digits, and without an exponent."""
    return f'{number:.0f}' if number >= 100 else f'{number:.3g}'


def print_table(costs: dict[Key, dict[str, float]], options: argparse.Namespace) -> None:
    if options.events:
        factor, time_unit, byte_unit = 1 / options.events, ('ms', 1e-3), ('kB', 1e3)
    else:
        factor, time_unit, byte_unit = DAY_SECONDS / options.seconds, ('s', 1), ('MB', 1e6)

    def cell(amount: float | None, unit: tuple[str, float]) -> str:
        return '' if amount is None else f'{short(amount * factor / unit[1])} {unit[0]}'

    print('| machine | program | CPU time | traffic | written, with Kubo | wakeups a second | memory |')
    print('|---|---|---|---|---|---|---|')
    machines = [machine for machine, _ in options.line]
    for key, cost in sorted(costs.items(), key=lambda item: machines.index(item[0][0])):
        cells = [*key, cell(cost['cpu'], time_unit), cell(cost.get('traffic'), byte_unit),
                 cell(cost.get('written'), byte_unit), short(cost['wakeups'] / options.seconds),
                 f"{cost['memory'] / 1e6:.0f} MB"]
        print('| ' + ' | '.join(cells) + ' |')


def print_targets(costs: dict[Key, dict[str, float]], machine: str, seconds: float) -> None:
    pinfs, kubo, script = (costs[machine, program] for program in ('pinfs', 'Kubo', 'pinfs-kubo'))
    megabytes = (pinfs['traffic'] + kubo['traffic']) * DAY_SECONDS / seconds / 1e6
    ratio = script['cpu'] / pinfs['cpu']
    print(f'\n| on the {machine} | measured | must |\n|---|---|---|')
    print(f'| traffic of pinfs and Kubo in a day | {short(megabytes)} MB | ≤ {TRAFFIC_TARGET_MB} MB'
          f"{'' if megabytes <= TRAFFIC_TARGET_MB else ': missed'} |")
    print(f"| CPU time of pinfs-kubo, against pinfs | {short(ratio)}x | < 1x{'' if ratio < 1 else ': missed'} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--seconds', type=float, required=True, help='the duration of the measurement')
    parser.add_argument('--events', type=int, help='divides the figures by this number; otherwise they are per day')
    parser.add_argument('--targets', metavar='MACHINE', help='also prints the targets for this machine')
    parser.add_argument('--line', nargs=2, action='append', required=True, metavar=('MACHINE', 'INTERFACE'))
    parser.add_argument('--process', nargs=3, action='append', required=True, metavar=('MACHINE', 'PROGRAM', 'PID'))
    parser.add_argument('--disk', nargs=3, action='append', default=[], metavar=('MACHINE', 'PROGRAM', 'FOLDER'))
    options = parser.parse_args()
    costs = measure(options)
    print_table(costs, options)
    if options.targets:
        print_targets(costs, options.targets, options.seconds)


main()
