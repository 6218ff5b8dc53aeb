namespace ActorCluster.Client.Hosting;

/// <summary>The tables of one database context, for a test host, which cannot see the EF Core package.</summary>
/// <param name="Context">The context's class. Each of its projections registers an equal entry.</param>
/// <param name="WaitAsync">Waits until the rows of the caller's space include every earlier write.</param>
internal sealed record HostedTables(Type Context, Func<CancellationToken, Task> WaitAsync);
