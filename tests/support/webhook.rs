//! A receiver for the webhook and the heartbeat of the alerts.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use serde_json::Value;

/// A part of both URLs, which must appear in no output.
pub const TOKEN: &str = "T0KEN-of-the-hook";

pub struct Webhook {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

struct State {
    status: u16,
    bodies: Vec<Vec<u8>>,
    beats: usize,
}

impl Webhook {
    /// Serves until the test ends.
    pub fn new(listener: TcpListener) -> Self {
        let state = Arc::new(Mutex::new(State { status: 200, bodies: Vec::new(), beats: 0 }));
        let hook = Self { address: listener.local_addr().unwrap(), state: Arc::clone(&state) };
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let state = Arc::clone(&state);
                std::thread::spawn(move || answer(&stream, &state));
            }
        });
        hook
    }

    /// Returns the lines of a file with the secrets `HOOK` and `BEAT`.
    pub fn secrets(&self) -> String {
        format!("HOOK='{}'\nBEAT=http://{}/beat/{TOKEN}\n", self.url(), self.address)
    }

    pub fn url(&self) -> String {
        format!("http://{}/hook/{TOKEN}?a=[1]&b=\"", self.address)
    }

    /// Sets the status for messages. Only those that get 200 are kept.
    pub fn answer_with(&self, status: u16) {
        self.state.lock().unwrap().status = status;
    }

    pub fn messages(&self) -> Vec<Value> {
        self.state.lock().unwrap().bodies.iter().map(|body| serde_json::from_slice(body).unwrap()).collect()
    }

    /// Returns the texts that a chat would show.
    pub fn texts(&self) -> Vec<String> {
        self.messages()
            .iter()
            .map(|own| own["text"].as_str().unwrap().trim_matches(['`', '\n']).to_owned())
            .collect()
    }

    pub fn beats(&self) -> usize {
        self.state.lock().unwrap().beats
    }
}

fn answer(mut stream: &TcpStream, state: &Mutex<State>) -> Option<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let header = |name| head.iter().find_map(|line| line.strip_prefix(name));
    let mut body = vec![0; header("Content-Length: ").unwrap_or("0").parse().ok()?];
    reader.read_exact(&mut body).ok()?;
    let (request, mut state) = (head.first()?.replace(TOKEN, "*"), state.lock().unwrap());
    let status = match (request.strip_suffix(" HTTP/1.1")?, header("Content-Type: ")) {
        ("GET /beat/*", _) => {
            state.beats += 1;
            200
        }
        ("POST /hook/*?a=[1]&b=\"", Some("application/json")) => {
            if state.status == 200 {
                state.bodies.push(body);
            }
            state.status
        }
        _ => 404,
    };
    write!(stream, "HTTP/1.1 {status} -\r\nContent-Length: 0\r\nConnection: close\r\n\r\n").ok()
}
