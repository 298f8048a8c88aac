//! Converts `gpus`, and the reservation of devices under `deploy`.

use super::{Converter, Service};
use crate::import::compose::Value;

impl Converter<'_> {
    pub(super) fn gpus(&mut self, service: &mut Service<'_>, reserved: &Value) {
        let written = &service.old["gpus"];
        if written.word() == "all" {
            service.new.set("gpus", written.clone());
        }
        for request in
            written.items().iter().chain(reserved.items()).filter(|request| request.text().is_none())
        {
            let capabilities: Vec<&str> = request["capabilities"].items().iter().map(Value::word).collect();
            let is_gpu = capabilities.is_empty() || capabilities.contains(&"gpu");
            let is_nvidia = request["driver"].word() == "nvidia" || request["driver"].is_null() && is_gpu;
            if !is_nvidia || !request["options"].is_null() || !service.new["gpus"].is_null() {
                self.leave_out(
                    service,
                    request,
                    "a reserved device",
                    "`gpus` is one request for NVIDIA's driver, without options",
                );
                continue;
            }
            let ids: Vec<&str> = request["device_ids"].items().iter().map(Value::word).collect();
            let choice = match request["count"].word() {
                _ if !ids.is_empty() => format!("device={}", ids.join(",")),
                "" | "-1" => "all".to_owned(),
                count => count.to_owned(),
            };
            service.new.set("gpus", request.with(choice));
            // Docker passes the other capabilities to the driver in this variable.
            let of_driver: Vec<&str> =
                capabilities.into_iter().filter(|word| !["gpu", "nvidia"].contains(word)).collect();
            if !of_driver.is_empty() {
                let mut environment = service.new["environment"].clone();
                environment.set("NVIDIA_DRIVER_CAPABILITIES", request.with(of_driver.join(",")));
                service.new.set("environment", environment);
            }
        }
    }
}
