using ActorCluster.Client;
using ActorCluster.Core;
using ActorCluster.Settings;
using Akka.Configuration;

namespace ActorCluster.AkkaPlugins.Connections;

/// <summary>The keys of <c>akka.actorcluster</c> as one plugin has them. Plugins with equal settings share a connection.</summary>
internal sealed record ConnectionSettings(
    string Endpoints,
    string Store,
    string? CaFile,
    string? CertFile,
    string? KeyFile,
    string? User,
    string? Password,
    string? TokenFile,
    TimeSpan Timeout,
    int MaxWriteBytes)
{
    public const string Section = "akka.actorcluster";

    private static readonly Config Defaults = ActorClusterPlugins.DefaultConfig.GetConfig(Section);

    /// <summary>What one request holds, unless a single write is larger: other actors wait behind no more than this.</summary>
    public int BatchBytes => Math.Min(256 << 10, MaxWriteBytes);

    /// <exception cref="SettingsException">All that is wrong.</exception>
    public static ConnectionSettings Read(Config system, Config plugin)
    {
        List<SettingsError> errors = [];
        var shared = system.GetConfig(Section) ?? Config.Empty;
        var config = plugin.WithFallback(shared).WithFallback(Defaults);
        var reader = new SettingsReader(config, Section, errors);
        foreach (var (key, _) in shared.IsEmpty ? [] : shared.AsEnumerable().Where(pair => !Defaults.HasPath(pair.Key)))
        {
            reader.Refuse(key, "…", $"the keys are {string.Join(", ", Defaults.AsEnumerable().Select(pair => pair.Key))}");
        }

        var endpoints = config.GetValue("endpoints");
        var settings = new ConnectionSettings(
            endpoints.IsString() ? endpoints.GetString() ?? "" : string.Join(',', endpoints.GetStringList()),
            reader.Text("store", "must be 1 to 200 letters, digits and . - _ :", name => Names.Check("store", name) is null),
            reader.OptionalText("ca-file"),
            reader.OptionalText("cert-file"),
            reader.OptionalText("key-file"),
            reader.OptionalText("user"),
            reader.OptionalText("password"),
            reader.OptionalText("token-file"),
            reader.Duration("timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
            (int)reader.Size("max-write-bytes", 1 << 10, 1 << 30));
        return errors.Count == 0 ? settings : throw new SettingsException(errors);
    }

    public ActorClusterClientOptions ToClientOptions() => new()
    {
        Endpoints = Endpoints,
        CaFile = CaFile,
        CertFile = CertFile,
        KeyFile = KeyFile,
        User = User,
        Password = Password,
        TokenFile = TokenFile,
        FollowLeader = false,
    };

    /// <summary>Leaves out the password.</summary>
    public override string ToString() => $"store {Store} at [{Endpoints}]";
}
