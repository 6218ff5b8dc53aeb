namespace ActorCluster.Testing;

/// <summary>Lets a test in the <see cref="FaultMode"/> repeat work as a restore does.</summary>
public static class FaultModeRestores
{
    /// <summary>
    /// Saves a backup, runs the work, restores the backup, and runs the work again. Your fakes and databases keep what the first run did.
    /// The second run has other random IDs and a later time, so an idempotency key that depends on those charges twice.
    /// </summary>
    /// <remarks>
    /// The restore starts the host anew, and calls its <c>configure</c> again. So create the fakes outside that callback, and get the
    /// host's services inside <paramref name="work"/>.
    /// </remarks>
    /// <param name="faults">The current run of the test.</param>
    /// <param name="host">A host that this run has started.</param>
    /// <param name="work">Makes the requests that the restore loses, and that their callers then send again.</param>
    public static async Task RepeatAfterRestoreAsync(this FaultMode faults, ActorClusterTestHost host, Func<Task> work)
    {
        ArgumentNullException.ThrowIfNull(faults);
        ArgumentNullException.ThrowIfNull(host);
        ArgumentNullException.ThrowIfNull(work);
        using var backup = new MemoryStream();
        using (Client.SpaceScope.Replace(Client.SpaceScope.Default))
        {
            await host.Cluster.Backups.SaveAsync(backup);
        }

        await work();
        await host.Clock.SettleAsync();

        await host.RestoreAsync(backup.ToArray());
        faults.NoteRestore();
        await work();
        await host.Clock.SettleAsync();
    }
}
