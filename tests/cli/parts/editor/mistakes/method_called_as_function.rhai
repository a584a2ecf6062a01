servers::reboot_id("dbserver1");
