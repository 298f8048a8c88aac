//! The program rancher-gen.

fn main() -> std::process::ExitCode {
    rancher_gen::run_command_line()
}
