using System.Text.Json;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.Client;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;

namespace ActorCluster.AkkaPlugins;

/// <summary>The plugins for Akka.Hosting. Without endpoints they use the node that <c>AddActorCluster</c> has added to the host.</summary>
public static class ActorClusterHosting
{
    private const string Name = "actorcluster";

    /// <summary>Says where the plugins keep their data. Null leaves a setting as HOCON has it.</summary>
    /// <param name="cluster">A cluster elsewhere, with TLS and the login.</param>
    /// <param name="store">A namespace of persistence IDs, tags, offsets and leases.</param>
    public static AkkaConfigurationBuilder WithActorCluster(
        this AkkaConfigurationBuilder builder, ActorClusterClientOptions? cluster = null, string? store = null) => builder.Set(
        ConnectionSettings.Section,
        ("endpoints", cluster?.Endpoints),
        ("store", store),
        ("ca-file", cluster?.CaFile),
        ("cert-file", cluster?.CertFile),
        ("key-file", cluster?.KeyFile),
        ("user", cluster?.User),
        ("password", cluster?.Password),
        ("token-file", TokenFileOf(cluster)),
        ("timeout", cluster?.RetryFor));

    /// <summary>Adds the journal, the snapshot store and the read journal.</summary>
    /// <param name="journal">Adds event adapters or a health check.</param>
    /// <param name="snapshots">Adds a health check.</param>
    /// <param name="isDefaultPlugin">Whether actors that name no plugin use these.</param>
    public static AkkaConfigurationBuilder WithActorClusterPersistence(
        this AkkaConfigurationBuilder builder,
        Action<AkkaPersistenceJournalBuilder>? journal = null,
        Action<AkkaPersistenceSnapshotBuilder>? snapshots = null,
        bool isDefaultPlugin = true) =>
        builder.WithActorCluster().WithJournalAndSnapshot(new Events(isDefaultPlugin), new Snapshots(isDefaultPlugin), journal, snapshots);

    /// <summary>Adds the lease.</summary>
    public static AkkaConfigurationBuilder WithActorClusterLease(
        this AkkaConfigurationBuilder builder, ActorClusterLeaseOption? lease = null)
    {
        (lease ?? new ActorClusterLeaseOption()).Apply(builder);
        return builder;
    }

    /// <summary>Of the defaults it adds only what Akka reads: the others would hide HOCON that the application appends later.</summary>
    internal static AkkaConfigurationBuilder Set(
        this AkkaConfigurationBuilder builder, string section, params (string Key, object? Value)[] settings)
    {
        var defaults = ActorClusterPlugins.DefaultConfig;
        foreach (var key in new[] { $"{ActorClusterPlugins.Lease}.lease-class", $"{ActorClusterReadJournal.Identifier}.class" })
        {
            builder.AddHocon(Line(key, defaults.GetString(key)), HoconAddMode.Append);
        }

        foreach (var (key, value) in settings.Where(setting => setting.Value is not null))
        {
            builder.AddHocon(Line($"{section}.{key}", value), HoconAddMode.Prepend);
        }

        return builder;
    }

    private static string? TokenFileOf(ActorClusterClientOptions? cluster) => cluster?.GetAccessToken is null
        ? cluster?.TokenFile
        : throw new ArgumentException("the plugins are configured by HOCON, which cannot hold a callback: use TokenFile", nameof(cluster));

    private static string Line(string key, object? value) =>
        $"{key} = {JsonSerializer.Serialize(value is TimeSpan time ? $"{(long)time.TotalMilliseconds}ms" : value)}";

    private sealed class Events(bool isDefault) : JournalOptions(isDefault)
    {
        public override string Identifier { get; set; } = Name;

        protected override Config InternalDefaultConfig => ActorClusterPlugins.DefaultConfig.GetConfig(ActorClusterPlugins.Journal);
    }

    private sealed class Snapshots(bool isDefault) : SnapshotOptions(isDefault)
    {
        public override string Identifier { get; set; } = Name;

        protected override Config InternalDefaultConfig => ActorClusterPlugins.DefaultConfig.GetConfig(ActorClusterPlugins.SnapshotStore);
    }
}
