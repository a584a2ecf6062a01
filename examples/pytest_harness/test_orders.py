def test_documents_outlast_a_restart(agency_shell, restart_storage):
    orders = agency_shell.db.create("orders", {"waitForSync": True})
    orders.insert({"_key": "first"})

    restart_storage()
    agency_shell.wait.poll(lambda: orders.count() == 1)
    orders.drop()


def test_a_job_is_taken_once(agency):  # skipped on a single server
    assert agency.cas("Jobs/1/owner", None, "A")
    assert not agency.cas("Jobs/1/owner", None, "B")
