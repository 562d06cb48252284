package catalog

import "slices"

// IsBuiltinMix reports whether a program has left Registry.Mix as it was. Its campaigns then search instead.
func IsBuiltinMix(schedules []string) bool { return slices.Equal(schedules, mix()) }

// mix returns the schedules of the general mix, which programs read and extend.
func mix() []string {
	return []string{
		"kill_primary_mid_write",
		"kill(node=primary) then kill(node=peer) then kill with(writes=900,workload=mixed,watch=4s)",
		"kill with(writes=300,workload=namespaces)",
		"partition(nodes=any,for=3s) with(writes=8000,clients=32)",
		"partition(nodes=any,for=8s) with(writes=2000,workload=mixed,watch=6s)",
		"partition(nodes=any,for=3s) then kill with(writes=2000,clients=16,workload=mixed)",
		"power_cut(node=all) then power_cut(node=primary) with(writes=600,workload=mixed)",
		"partition(nodes=any,for=2s) and power_cut(node=all) with(writes=1000,workload=mixed)",
		"lose_nodes(count=1) then at once power_cut(node=all) with(writes=200)",
		"lose_nodes with(nodes=5,quorum=3,writes=400,clients=16)",
		"partition(nodes=minority,for=1s) then lose_nodes with(nodes=5,quorum=3,writes=1000,workload=mixed)",
		"partition(nodes=any,for=2s) then at once kill then kill with(writes=3000,clients=16,workload=mixed)",
		"revert_disk then lose_disk with(writes=600,workload=mixed)",
		"clock_skew(offset=1h,for=2s) then at once kill with(writes=600,workload=mixed)",
		"clock_skew(offset=-1m,drift=100ms,for=2s) and partition(nodes=any,for=1s) with(writes=600,workload=mixed)",
		"disk_error(node=primary,operation=write) then disk_error(node=peer) then disk_full with(writes=900,workload=mixed)",
		"slow_disk(node=peer,delay=100ms,for=1s) and kill(node=primary) with(writes=600)",
		"drop_acks(node=any,direction=both,for=1s) then duplicate_requests(node=any,direction=both,for=1s) with(writes=800,workload=mixed)",
		"reorder(node=any,direction=both,for=1s) then delay_requests(node=any,direction=both,for=1s) with(writes=800,workload=mixed)",
		"flapping(nodes=any,for=2s) with(writes=1000,workload=mixed,watch=4s)",
		"latency(nodes=all,delay=30ms,jitter=20ms,for=2s) and packet_loss(percent=5,for=2s) then one_way_partition(for=1s) with(writes=1000,workload=mixed)",
		"pause(node=any,for=2s) then at once kill_primary_mid_write with(writes=1000,clients=16,workload=mixed)",
		"kill with(writes=6000,clients=32)",
		// The node dies early, and misses more changes than its peers keep in memory. With deletes, few rows remain to be compared.
		"crash_loop(count=2,interval=1ms) with(writes=15000,clients=32,workload=deletes)",
		"disk_error(node=all,operation=write) then disk_error(node=all) then disk_error(node=all,count=1) with(writes=900,clients=16)",
		"disk_error(node=all,for=200ms) then at once power_cut(node=all) with(writes=400,clients=16)",
		"power_cut(node=all,torn=true) then power_cut(node=primary,torn=true) with(writes=600,workload=mixed)",
		"corrupt_file with(writes=600)",
		"stop(node=primary) then crash_loop with(writes=900,workload=mixed)",
		"rolling_restart with(writes=1000,workload=mixed)",
		"upgrade", // it brings its own load
		"cpu_pressure(node=primary,for=2s) then memory_limit with(writes=800,workload=mixed)",
		"file_limit(node=primary,may_exit=true) then kill(node=primary) with(writes=600,workload=mixed)",
		"bandwidth(for=2s) then reset_connections(for=1s) with(writes=800,workload=mixed)",
		"http_error(for=1s) then http_error(delivered=true,for=1s) with(writes=800,workload=mixed)",
		"dns_error(for=2s) and reset_connections(for=1s) with(writes=600)",
		"partition_bridge(for=2s) then at once kill with(writes=1000,workload=mixed)",
		"partition_ring(for=2s) with(nodes=5,quorum=3,writes=1000,workload=mixed)",
	}
}
