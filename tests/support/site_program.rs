//! A site and its visitors in one static program. `site.rs` compiles it.
//!
//! Without arguments, it serves the text of `/version` on port 80, and keeps its connections open. A POST takes half a second.
//! The version `crash` ends after three seconds, `fragile` ends at its first POST, and `slow` needs ten seconds to boot.
//!
//! With `METHOD COUNT ADDRESS...`, it runs so many clients without retries until its input ends. Each prints a line when
//! a request fails or the version changes: the milliseconds since 1970, and the answer.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{scope, sleep, spawn};
use std::time::{Duration, UNIX_EPOCH};

static IS_OVER: AtomicBool = AtomicBool::new(false);

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [method, count, addresses @ ..] = &arguments[..] else { return serve() };
    scope(|scope| {
        for address in addresses.iter().cycle().take(count.parse().unwrap()) {
            scope.spawn(move || visit(method, address));
            sleep(Duration::from_millis(5));
        }
        io::read_to_string(io::stdin()).unwrap();
        IS_OVER.store(true, Ordering::Relaxed);
    });
}

fn serve() {
    let version = std::fs::read_to_string("/version").unwrap().leak().trim();
    if version == "slow" {
        sleep(Duration::from_secs(10));
    } else if version == "crash" {
        spawn(|| {
            sleep(Duration::from_secs(3));
            std::process::exit(7)
        });
    }
    for stream in TcpListener::bind("0.0.0.0:80").unwrap().incoming().flatten() {
        spawn(move || answer(BufReader::new(stream), version));
    }
}

fn answer(mut stream: BufReader<TcpStream>, version: &str) -> io::Result<()> {
    loop {
        let head = read_head(&mut stream)?;
        if head.starts_with("post") {
            if version == "fragile" {
                std::process::exit(8);
            }
            sleep(Duration::from_millis(500));
        }
        let is_last = head.contains("connection: close") || head.contains("http/1.0");
        let connection = if is_last { "close" } else { "keep-alive" };
        let response = format!(
            "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: {connection}\r\nVersion: {version}\r\n\r\n"
        );
        stream.get_mut().write_all(response.as_bytes())?;
        if is_last {
            return Ok(());
        }
    }
}

fn visit(method: &str, address: &str) {
    let (mut connection, mut last) = (None, String::new());
    while !IS_OVER.load(Ordering::Relaxed) {
        let answer = request(method, address, &mut connection)
            .unwrap_or_else(|error| format!("failed at {address}: {error}"));
        if answer != last {
            println!("{} {answer}", UNIX_EPOCH.elapsed().unwrap().as_millis());
        }
        last = answer;
        sleep(Duration::from_millis(20));
    }
}

fn request(method: &str, address: &str, kept: &mut Option<BufReader<TcpStream>>) -> io::Result<String> {
    let mut stream = match kept.take() {
        Some(stream) => stream,
        None => BufReader::new(TcpStream::connect((address, 80))?),
    };
    stream.get_mut().set_read_timeout(Some(Duration::from_secs(30)))?;
    let request = format!("{method} / HTTP/1.1\r\nHost: shop.test\r\nContent-Length: 0\r\n\r\n");
    stream.get_mut().write_all(request.as_bytes())?;
    let head = read_head(&mut stream)?;
    let version = head.lines().find_map(|line| line.strip_prefix("version: "));
    let version = version.ok_or_else(|| io::Error::other(head.lines().next().unwrap_or_default()))?;
    if !head.contains("connection: close") {
        *kept = Some(stream);
    }
    Ok(version.to_owned())
}

/// Returns it in lower case.
fn read_head(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if stream.read_line(&mut head)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(head.to_lowercase())
}
