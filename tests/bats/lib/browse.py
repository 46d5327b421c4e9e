"""browse.py URL PROFILE: drives a page in Chromium as its keyboard and accessibility tree present it.

Commands on standard input, one per line:
  open FRAGMENT   opens a page
  login USER:WORD answers the questions for a password from now on; without an argument, cancels them
  press KEY...    presses keys one after the other: Tab, Shift+Tab, Enter, Escape, Space, ArrowLeft, End, or a character
  reach LINE      presses Tab until the element whose line contains this text has the focus
  type TEXT       types a text
  attach FILE...  chooses files, or a folder in the second field for files
  drop FILE...    drops files and folders on the page
  drag FILE...    drags them over the page, without dropping them
  aim LINE        lets the next drags and drops go to the first element whose line contains this text
  wait LINE       waits until the tree has a line that contains this text
  gone LINE       waits until it has none
  focused LINE    waits until the element whose line contains this text has the focus
  check SCRIPT    waits until this JavaScript expression is true
  run COMMAND     runs a command of bash, which must succeed
  poll COMMAND    repeats such a command until it succeeds
  follow LINE     opens the address of this link in the same tab
  save FOLDER     saves downloads there
  downloaded END  waits until the next download has ended, which must be as "completed" or "canceled"
  throttle BYTES  limits uploads to so many bytes per second; -1 ends that
  count           begins to count the bytes that the page receives
  counted TEXT    prints their number, with headers, for the addresses that contain this text
  focus           prints the element that has the focus
  click LINE      clicks on the first element whose line contains this text
  range LINE      the same with the Shift key
  choose LABEL X  chooses the option X of a list with this label, which is one word
  order A, B...   waits until the tree has these lines in this order
  reload, back, forward   like the buttons of the browser
  address         prints the fragment of the address
  overflow        prints by how many pixels the page is wider than the window
  dark            prefers dark colours
  screen WxH      sets the size of the window
  shot FILE       writes a screenshot of the whole page
  shots NAME      if $PINFS_SHOTS is set, writes screenshots there: on a desktop and a phone, light and dark
  tree            prints all elements: their role, name and, if there is one, description

An exception that the page does not catch is a failure.

$JOURNEY_BROWSER names the program. The default is Chromium's headless shell if it is installed: it has the same engine,
and starts with a fifth of the CPU time.
"""
import base64
import json
import os
import shutil
import subprocess
import sys
import time

KEYS = {'Tab': (9, ''), 'Enter': (13, '\r'), 'Escape': (27, ''), 'Space': (32, ' '), 'Backspace': (8, ''), 'ArrowLeft': (37, ''),
        'ArrowUp': (38, ''), 'ArrowRight': (39, ''), 'ArrowDown': (40, ''), 'End': (35, ''), 'Home': (36, '')}
PROGRAM = os.environ.get('JOURNEY_BROWSER') or shutil.which('chromium-headless-shell') or 'chromium'
PATIENCE_S = 10 * float(os.environ.get('PINFS_SLOW', 1))
MISSED_DEADLINE = 124 # This is the exit status of timeout(1), by which tests/lib/flaky.sh knows a missed deadline.
# Hides the events of the next click from the page unless they hit this element. endMissedClick() tells whether it has missed.
GUARD_CLICK = '''function () {
    const element = this instanceof Element ? this : this.parentElement;
    const guard = new AbortController();

    function check(event) {
        if (!element?.contains(event.target)) {
            event.preventDefault();
            event.stopImmediatePropagation();
        } else if (event.type === 'click') {
            guard.abort();
        }
    }

    for (const type of ['mousedown', 'click'])
        addEventListener(type, check, { capture: true, signal: guard.signal });
    window.endMissedClick = () => {
        const hasMissed = !guard.signal.aborted;

        guard.abort();
        return hasMissed;
    };
}'''


def await_addresses():
    """Chromium cancels all requests when an address becomes valid, as the IPv6 address of a new host does after a moment."""
    end = time.monotonic() + PATIENCE_S
    while subprocess.check_output(['ip', '-6', 'address', 'show', 'tentative']) and time.monotonic() < end:
        time.sleep(0.1)


class Browser:
    def __init__(self, url, profile):
        await_addresses()
        to_browser, self.to = os.pipe()
        self.come, from_browser = os.pipe()
        flags = ['--headless=new', '--disable-gpu', '--disable-quic', '--disable-background-networking',
                 '--disable-component-update', '--disable-sync', '--no-first-run', '--remote-debugging-pipe',
                 # its sandbox needs another package, or a user who may create namespaces
                 '--no-sandbox', '--window-size=1280,1000', f'--user-data-dir={profile}', '--force-renderer-accessibility', 'about:blank']
        if 'headless-shell' in PROGRAM: # One process takes a quarter less CPU time.
            flags = ['--single-process', '--no-zygote', '--disable-software-rasterizer', *flags]
        self.log = f'{profile}.log'
        self.process = subprocess.Popen(
            ['bash', '-c', f'exec 3<&{to_browser} 4>&{from_browser}; exec "$0" "$@"', PROGRAM, *flags],
            pass_fds=(to_browser, from_browser), stdout=subprocess.DEVNULL, stderr=open(self.log, 'wb'))
        os.close(to_browser)
        os.close(from_browser)
        self.url, self.last, self.session, self.rest, self.console = url, 0, None, b'', []
        self.addresses, self.received = {}, {}  # by the ID of the request
        self.download_ends, self.credentials = [], ''
        self.exceptions, self.target = [], {'x': 200, 'y': 200}
        # The whole browser allows this by default.
        self.ask('Browser.setPermission', permission={'name': 'clipboard-write'}, setting='granted')
        target = next(t for t in self.ask('Target.getTargets')['targetInfos'] if t['type'] == 'page')
        self.session = self.ask('Target.attachToTarget', targetId=target['targetId'], flatten=True)['sessionId']
        self.ask('Page.enable')
        self.ask('Runtime.enable')
        self.ask('Log.enable')
        self.ask('Accessibility.enable')

    def receive(self):
        while b'\0' not in self.rest:
            data = os.read(self.come, 1 << 20)
            if not data:
                with open(self.log, errors='replace') as log:
                    sys.exit('the browser has ended:\n' + log.read()[-2000:])
            self.rest += data
        message, self.rest = self.rest.split(b'\0', 1)
        message = json.loads(message)
        if message.get('method') == 'Runtime.consoleAPICalled':
            self.console += [arg.get('description', arg.get('value')) for arg in message['params']['args']]
        if message.get('method') == 'Log.entryAdded':  # such as a request that has failed
            self.console.append('{text} {url}'.format_map({'url': '', **message['params']['entry']}))
        if message.get('method') == 'Runtime.exceptionThrown':
            self.exceptions.append(message['params']['exceptionDetails'])
        if message.get('method') == 'Network.requestWillBeSent':
            self.addresses[message['params']['requestId']] = message['params']['request']['url']
        if message.get('method') == 'Network.loadingFinished':
            self.received[message['params']['requestId']] = message['params']['encodedDataLength']
        if message.get('method') == 'Page.downloadProgress' and message['params']['state'] != 'inProgress':
            self.download_ends.append(message['params']['state'])
        if message.get('method') == 'Fetch.requestPaused':
            self.send('Fetch.continueRequest', requestId=message['params']['requestId'])
        if message.get('method') == 'Fetch.authRequired':
            user, _, password = self.credentials.partition(':')
            answer = {'response': 'ProvideCredentials' if user else 'CancelAuth', 'username': user, 'password': password}
            self.send('Fetch.continueWithAuth', requestId=message['params']['requestId'], authChallengeResponse=answer)
        return message

    def send(self, method, **params):
        self.last += 1
        message = {'id': self.last, 'method': method, 'params': params}
        if self.session:
            message['sessionId'] = self.session
        os.write(self.to, json.dumps(message).encode() + b'\0')
        return self.last

    def ask(self, method, **params):
        number = self.send(method, **params)
        while True:
            message = self.receive()
            if message.get('id') == number:
                if 'error' in message:
                    raise RuntimeError(f'{method}: {message["error"]["message"]}')
                return message['result']

    def nodes(self):
        """The elements in their order, as a line, whether it has the focus, and its number."""
        tree = {node['nodeId']: node for node in self.ask('Accessibility.getFullAXTree')['nodes']}
        left = [next(iter(tree))]
        while left:
            node = tree[left.pop()]
            left += [child for child in reversed(node.get('childIds', [])) if child in tree]
            if node.get('ignored') or node['role']['value'] in ('InlineTextBox', 'none', 'generic'):
                continue
            texts = [node.get(key, {}).get('value', '') for key in ('name', 'description')]
            focused = any(p['name'] == 'focused' and p['value']['value'] for p in node.get('properties', []))
            yield ' '.join(filter(None, [node['role']['value'], *map(str, texts)])), focused, node.get('backendDOMNodeId')

    def open(self, fragment):
        self.ask('Page.navigate', url=f'{self.url}/#{fragment}')

    def login(self, credentials):
        self.credentials = credentials
        self.ask('Fetch.enable', handleAuthRequests=True)

    def press(self, keys):
        for key in keys.split():
            shift = 8 if key.startswith('Shift+') else 0
            name = key.removeprefix('Shift+')
            code, text = KEYS.get(name, (ord(name[0].upper()), name))
            event = {'key': ' ' if name == 'Space' else name, 'code': name, 'windowsVirtualKeyCode': code, 'modifiers': shift}
            self.ask('Input.dispatchKeyEvent', type='keyDown', text=text, **event)
            self.ask('Input.dispatchKeyEvent', type='keyUp', **event)

    def reach(self, text):
        def step():
            self.press('Tab')
            return any(focused and text in line for line, focused, _ in self.nodes())
        self.until(step, f'the focus on {text}')

    def type(self, text):
        self.ask('Input.insertText', text=text)

    def until(self, condition, what):
        """Waits until the condition returns a true value, and returns that."""
        def attempt():
            try:
                return condition()
            except RuntimeError: # the page or the element has just disappeared
                return None

        end = time.monotonic() + PATIENCE_S
        while not (result := attempt()):
            if time.monotonic() > end:
                print(f'not shown: {what}', *self.console, *self.exceptions, sep='\n', file=sys.stderr, flush=True)
                self.tree('')
                sys.exit(1 if self.exceptions else MISSED_DEADLINE)
            time.sleep(0.1)
        return result

    def wait(self, text):
        self.until(lambda: any(text in line for line, *_ in self.nodes()), text)

    def gone(self, text):
        self.until(lambda: not any(text in line for line, *_ in self.nodes()), f'a page without {text}')

    def focused(self, text):
        self.until(lambda: any(focused and text in line for line, focused, _ in self.nodes()), f'the focus on {text}')

    def check(self, script):
        self.until(lambda: self.evaluate(f'Boolean({script})'), script)

    def run(self, command):
        subprocess.run(['bash', '-ec', command], stdin=subprocess.DEVNULL, check=True)

    def poll(self, command):
        self.until(lambda: subprocess.run(['bash', '-ec', command], stdin=subprocess.DEVNULL, capture_output=True).returncode == 0, command)

    def follow(self, text):
        def address():
            return (link := self.find(text)) and self.call(link, 'function () { return this.href; }')
        self.ask('Page.navigate', url=self.until(address, text))

    def save(self, folder):
        self.ask('Page.setDownloadBehavior', behavior='allow', downloadPath=folder)

    def downloaded(self, wanted):
        self.until(lambda: self.evaluate('true') and self.download_ends, 'the end of a download')
        if (end := self.download_ends.pop(0)) != wanted:
            sys.exit(f'the download has ended as {end}')

    def throttle(self, rate):
        self.ask('Network.enable')
        self.ask('Network.emulateNetworkConditions', offline=False, latency=0, downloadThroughput=-1, uploadThroughput=int(rate))

    def count(self, _):
        self.ask('Network.enable')

    def counted(self, text):
        requests = [request for request, address in self.addresses.items() if text in address]
        self.until(lambda: self.evaluate('true') and all(request in self.received for request in requests), f'the end of the requests for {text}')
        print(int(sum(self.received[request] for request in requests)), flush=True)

    def focus(self, _):
        print([line for line, focused, _ in self.nodes() if focused][-1], flush=True)

    def tree(self, _):
        for line, *_ in self.nodes():
            print(line, flush=True)

    def find(self, text):
        """The number of the first element whose line contains this text, unless there is none."""
        return next((node for line, _, node in self.nodes() if text in line), None)

    def call(self, node, function):
        number = self.ask('DOM.resolveNode', backendNodeId=node)['object']['objectId']
        return self.ask('Runtime.callFunctionOn', objectId=number, functionDeclaration=function)['result'].get('value')

    def middle(self, node):
        self.ask('DOM.scrollIntoViewIfNeeded', backendNodeId=node)
        box = self.ask('DOM.getBoxModel', backendNodeId=node)['model']['content']
        return {'x': (box[0] + box[4]) / 2, 'y': (box[1] + box[5]) / 2}

    def click(self, text, modifiers=0):
        """The page can move, replace or cover the element at any time. A click that misses it has no effect, and is repeated."""
        def hits():
            if not (node := self.find(text)):
                return False
            place = self.middle(node)
            self.call(node, GUARD_CLICK)
            for event in 'mousePressed', 'mouseReleased':
                self.ask('Input.dispatchMouseEvent', type=event, button='left', clickCount=1, modifiers=modifiers, **place)
            try:
                return not self.evaluate('window.endMissedClick?.()')
            except RuntimeError: # the click has opened another page
                return True
        self.until(hits, f'a place to click on {text}')

    def range(self, text):
        self.click(text, 8)

    def evaluate(self, expression):
        return self.ask('Runtime.evaluate', expression=expression)['result'].get('value')

    def choose(self, choice):
        label, text = choice.split(' ', 1)
        self.evaluate(f'''{{
            const list = [...document.querySelectorAll('select')].find((one) => one.labels[0].firstChild.data === {json.dumps(label)});
            list.selectedIndex = [...list.options].findIndex((option) => option.text === {json.dumps(text)});
            list.dispatchEvent(new Event('change', {{ bubbles: true }}));
        }}''')

    def order(self, texts):
        wanted = texts.split(', ')
        self.until(lambda: [line for line, *_ in self.nodes() if line in wanted] == wanted, f'in this order: {texts}')

    def reload(self, _):
        self.evaluate('window.isOld = true')
        self.ask('Page.reload')
        self.until(lambda: self.evaluate('!window.isOld'), 'the page')

    def go(self, steps):
        try:
            self.evaluate(f'history.go({steps})')
        except RuntimeError as error: # the next page can replace this one before it has answered
            if 'navigated' not in str(error):
                raise

    def back(self, _):
        self.go(-1)

    def forward(self, _):
        self.go(1)

    def address(self, _):
        print(self.evaluate('location.hash'), flush=True)

    def overflow(self, _):
        print(self.evaluate('document.documentElement.scrollWidth - screen.width'), flush=True)

    def dark(self, _):
        self.ask('Emulation.setEmulatedMedia', features=[{'name': 'prefers-color-scheme', 'value': 'dark'}])

    def screen(self, size):
        width, height = map(int, size.split('x'))
        self.ask('Emulation.setDeviceMetricsOverride', width=width, height=height, deviceScaleFactor=1, mobile=width < 700)

    def shot(self, path):
        data = self.ask('Page.captureScreenshot', format='png')['data']
        with open(path, 'wb') as file:
            file.write(base64.b64decode(data))

    def shots(self, name):
        if not os.environ.get('PINFS_SHOTS'):
            return
        for device, size in ('desktop', '1200x720'), ('phone', '360x740'):
            self.screen(size)
            for colours in 'dark', 'light':
                self.ask('Emulation.setEmulatedMedia', features=[{'name': 'prefers-color-scheme', 'value': colours}])
                self.shot(f'{os.environ["PINFS_SHOTS"]}/{name}-{device}-{colours}.png')
        self.ask('Emulation.clearDeviceMetricsOverride')
        self.ask('Page.captureScreenshot') # waits for the layout in the former size

    def attach(self, paths):
        field = f'document.querySelectorAll("[type=file]")[{int(os.path.isdir(paths))}]'
        self.until(lambda: self.evaluate(f'!!{field}'), 'a field for files')
        number = self.ask('Runtime.evaluate', expression=field)['result']['objectId']
        self.ask('DOM.setFileInputFiles', files=paths.split(), objectId=number)

    def aim(self, text):
        self.target = self.until(lambda: (node := self.find(text)) and self.middle(node), text)

    def drag(self, paths, events=('dragEnter', 'dragOver')):
        data = {'items': [], 'files': paths.split(), 'dragOperationsMask': 1}
        for event in events:
            self.ask('Input.dispatchDragEvent', type=event, data=data, **self.target)

    def drop(self, paths):
        self.drag(paths, ('dragEnter', 'dragOver', 'drop'))


browser = Browser(*sys.argv[1:])
try:
    for command in filter(str.strip, sys.stdin):
        verb, _, argument = command.strip().partition(' ')
        getattr(browser, verb)(argument)
    if browser.exceptions:
        sys.exit(f'the page has thrown: {browser.exceptions}')
finally:
    browser.process.terminate()
    browser.process.wait()
