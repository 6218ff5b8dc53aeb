using ActorCluster.Client;
using ActorCluster.Core.Formats;
using ActorCluster.Hosting;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using Xunit;

namespace ActorCluster.Tests.Duties;

/// <summary>One node in this process, with a space that has room and one that is over its quota.</summary>
public sealed class DutyNode : IAsyncLifetime
{
    public const string Roomy = "roomy";
    public const string Full = "full";

    private readonly Dictionary<string, ReplicaUse> _awake = [];
    private LocalCluster _cluster = null!;
    private IAsyncDisposable _listener = null!;

    public ActorClusterClient Client { get; private set; } = null!;

    internal Replica Default => _cluster.Nodes[0].Replica;

    public async Task InitializeAsync()
    {
        _cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], "");
        _listener = await ClientListener.StartAsync(_cluster.Nodes[0]);
        Client = new ActorClusterClient($"{Default.Settings.Self.Client}");
        await Task.WhenAll(Client.Spaces.CreateAsync(Roomy), Client.Spaces.CreateAsync(Full, quotaBytes: 10_000));
        await Client.InSpace(Full).Keys.PutAsync("ballast", new byte[20_000]);
        foreach (var replica in Default.Node.HostedSpaces.All)
        {
            _awake[replica.Space.Name] = await Default.Node.SpaceAccess.UseAsync(replica);
        }

        foreach (var replica in new[] { Default, ReplicaOf(Roomy), ReplicaOf(Full) })
        {
            await Eventually.HoldsAsync("the format is agreed", () => replica.Formats.CanUseAsync(LogFormat.Known, default).AsTask());
        }
    }

    public async Task DisposeAsync()
    {
        _awake.Values.ToList().ForEach(use => use.Dispose());
        Client.Dispose();
        await _listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    internal Replica ReplicaOf(string space) => _awake[space].Replica;

    /// <summary>Shows the default replica a disk of 4 GiB, whose reserve is 256 MiB, with so much free space.</summary>
    internal void ShowDisk(long freeMiB) => FillableDisk.Show(Default, freeMiB);
}
