using System.Net;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using Akka.Configuration;

namespace ActorCluster.Settings;

/// <summary>Reads the sections one by one, each into its own record, and gathers what is wrong in all of them.</summary>
internal static partial class NodeSettingsReader
{
    private const int MaxNameLength = 64;

    private const string Root = "actorcluster";

    /// <summary>PostgreSQL's names have 63 characters; the longest is that of an index, journal_NAME_sequence_number_idx.</summary>
    private const int MaxTableSuffix = 32;

    /// <summary>The databases that a journal can be in, and what Akka.Persistence.Sql calls them.</summary>
    private static readonly (string Database, string Provider)[] Providers =
        [("sqlite", JournalSettings.Sqlite), ("postgresql", JournalSettings.PostgreSql), ("mysql", "MySql"), ("sqlserver", "SqlServer")];

    /// <summary>reference.conf, as it is embedded in the assembly.</summary>
    public static Config Reference() => HeapLimit.Fit(Unfitted(), HeapLimit.Bytes);

    internal static Config Unfitted() => ConfigurationFactory.FromResource("actorcluster.conf", typeof(NodeSettings).Assembly);

    public static NodeSettings Read(Config config, NodeId name)
    {
        if (config.GetValue(Root) is { IsEmpty: false } root && !root.IsObject())
        {
            throw new SettingsException([new SettingsError(Root, null, "must be a section in braces")]);
        }

        var errors = new List<SettingsError>();
        var all = config.WithFallback(Reference());
        var reader = new SettingsReader(all.GetConfig(Root), Root, errors);
        var members = ReadMembers(reader.Section("members"), name);
        var dataDirectory = Path.Combine(reader.FullPath("data-directory"), name.Name);
        var journal = reader.Section("journal", section => ReadJournal(section, name, dataDirectory));
        var clusterName = reader.Text("cluster-name", "must be up to 64 letters, digits and '-', and not begin with '-'", IsClusterName);
        var join = ReadJoin(reader);
        var settings = new NodeSettings(name)
        {
            ClusterName = clusterName,
            Members = members,
            Join = join,
            DataDirectory = dataDirectory,
            Journal = journal,
            Raft = reader.Section("raft", ReadRaft),
            Snapshot = reader.Section("snapshot", ReadSnapshot),
            Requests = reader.Section("requests", ReadRequests),
            Events = reader.Section("events", ReadEvents),
            Sagas = reader.Section("sagas", ReadSagas),
            Breakers = ReadBreakers(reader.Section("breakers")),
            ReadModels = ReadReadModels(reader.Section("read-models")),
            Log = reader.Section("log", ReadLog),
            ListenHost = ReadListenHost(reader),
            IsInsecure = reader.Switch("insecure"),
            TrustedClockJump = reader.Duration("trusted-clock-jump", TimeSpan.FromSeconds(10), TimeSpan.FromDays(365)),
            HoldsLogFormat = reader.Switch("hold-log-format"),
            TraceUrl = reader.Text("trace-url", "must be empty, or an http or https URL that contains {traceId}", IsTraceUrl),
            Memory = reader.Section("memory", MemorySettings.Read),
            Keys = reader.Section("keys", ReadKeys),
            Shared = reader.Section("shared", ReadShared),
            ReadModelStore = ReadReadModelStore(reader.Section("read-model-store")),
            Queries = reader.Section("queries", ReadQueries),
            Store = reader.Section("store", StoreSettings.Read),
            Repair = reader.Section("repair", section => RepairSettings.Read(section, journal)),
            Erasure = reader.Section("erasure", ErasureSettings.Read),
            Workflows = reader.Section("workflows", WorkflowSettings.Read),
            Kafka = reader.Section("kafka", KafkaSettings.Read),
            Audit = reader.Section("audit", AuditSettings.Read),
            Backups = reader.Section("backups", BackupSettings.Read),
            Archive = reader.Section("archive", section => ArchiveSettings.Read(section, members.Count == 1 && join.Count == 0, journal)),
            Spaces = reader.Section("spaces", SpaceSettings.Read),
            Actors = reader.Section("actors", ReadActors),
            Auth = reader.Section("auth", ReadAuth),
            Tls = reader.Section("tls", section => ReadTls(section, name, config)),
        };
        reader.RefuseUnknown();
        return errors.Count == 0 ? settings : throw new SettingsException(errors);
    }

    /// <summary>The rule that a text breaks if it is no name.</summary>
    public static string NameRuleFor(string text) =>
        text.Length > MaxNameLength ? $"must have at most {MaxNameLength} characters" : "must be letters, digits, '-' and '_'";

    public static bool IsName(string text) =>
        text.Length is > 0 and <= MaxNameLength && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');

    /// <summary>It is the name of the actor system, for which Akka.NET allows less.</summary>
    private static bool IsClusterName(string text) => IsName(text) && text[0] != '-' && !text.Contains('_');

    private static bool IsTraceUrl(string text) => text.Length == 0
        || (text.Contains("{traceId}") && Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https");

    private static List<MemberSettings> ReadMembers(SettingsReader reader, NodeId self)
    {
        var members = new List<MemberSettings>();
        foreach (var (name, section) in reader.Sections())
        {
            if (!IsName(name))
            {
                reader.Refuse(name, "{ … }", $"a member's name {NameRuleFor(name)}");
            }

            members.Add(WithKafka(section, new MemberSettings(
                new NodeId(name), section.Endpoint("client"), section.Endpoint("http"), section.Endpoint("remoting"),
                section.OptionalInteger("priority", -1000, 1000) ?? 0)));
            section.RefuseUnknown();
        }

        if (members.Count == 0)
        {
            reader.Refuse(self.Name, null, "there must be at least one member, and this node must be one of them");
        }
        else if (members.All(member => member.Name != self))
        {
            var names = string.Join(", ", members.Select(member => member.Name));
            reader.Refuse(self.Name, null, $"this node must be one of the members, which are {names}");
        }

        var limit = Core.Raft.Configuration.MaxMembers;
        if (members.Count > limit)
        {
            reader.Refuse(members[limit].Name.Name, "{ … }", $"a cluster has at most {limit} members, and these are {members.Count}");
        }

        RefuseSharedEndpoints(reader, members);
        return members;
    }

    private static MemberSettings WithKafka(SettingsReader section, MemberSettings member)
    {
        const string Advertised = "kafka-advertised";
        var kafka = section.Has("kafka") || section.Has(Advertised) ? section.Endpoint("kafka") : default(HostPort?);
        var advertised = section.Has(Advertised) ? section.Endpoint(Advertised) : kafka;
        if (advertised is { Host: "0.0.0.0" or "::" })
        {
            section.Refuse(Advertised, $"{advertised}", "must be an address that clients can connect to");
        }

        return member with { Kafka = kafka, KafkaAdvertised = advertised };
    }

    private static IPAddress? ReadListenHost(SettingsReader reader)
    {
        const string Rule = "must be empty or an IP address, such as \"0.0.0.0\" or \"::\"";
        var text = reader.Text("listen-host", Rule, text => text.Length == 0 || IPAddress.IsValid(text));
        return text.Length > 0 ? IPAddress.Parse(text) : null;
    }

    private static List<HostPort> ReadJoin(SettingsReader reader)
    {
        var join = new List<HostPort>();
        foreach (var text in reader.Texts("join"))
        {
            if (HostPort.TryParse(text, out var address))
            {
                join.Add(address);
            }
            else
            {
                reader.Refuse("join", text, "must be addresses, host:port");
            }
        }

        return join;
    }

    private static void RefuseSharedEndpoints(SettingsReader reader, List<MemberSettings> members)
    {
        var keysByAddress = new Dictionary<string, string>();
        foreach (var member in members)
        {
            Claim($"{member.Name}.client", member.Client);
            Claim($"{member.Name}.http", member.Http);
            Claim($"{member.Name}.remoting", member.Remoting);
            if (member.KafkaAdvertised is { } kafka)
            {
                Claim($"{member.Name}.kafka", kafka);
            }
        }

        void Claim(string key, HostPort endpoint)
        {
            var address = endpoint.ToString();
            if (endpoint.Port > 0 && !keysByAddress.TryAdd(address, key))
            {
                reader.Refuse(key, address, $"must be its own; {reader.Path}.{keysByAddress[address]} has it already");
            }
        }
    }

    private static JournalSettings ReadJournal(SettingsReader reader, NodeId name, string dataDirectory)
    {
        var database = reader.OneOf("database", ["segments", .. Providers.Select(known => known.Database)]);
        var standard = Providers.FirstOrDefault(known => known.Database == database, Providers[0]).Provider;
        var isFile = standard == JournalSettings.Sqlite;
        var provider = reader.OptionalText("provider");
        var family = standard.Split('.')[0];
        if (provider is not null && provider != family && !provider.StartsWith(family + ".", StringComparison.Ordinal))
        {
            reader.Refuse("provider", provider, $"must be empty, or LinqToDB's name of a version of this database, which begins with {family}");
        }

        var connectionString = reader.OptionalText("connection-string");
        if (!isFile && connectionString is null)
        {
            reader.Refuse("connection-string", null, $"must be that of the {family} database");
        }
        else if (isFile && connectionString is not null)
        {
            reader.Refuse("connection-string", connectionString, "must be empty: with this database the journal is in the node's folder");
        }

        if (!isFile && name.Name.Length > MaxTableSuffix)
        {
            reader.Refuse("database", database, $"needs names of members with at most {MaxTableSuffix} characters, which its tables are named by");
        }

        var moveFrom = reader.OptionalText("earlier-connection-string");
        if (!isFile && moveFrom is not null)
        {
            reader.Refuse("earlier-connection-string", "…", "must be empty: a journal moves out of PostgreSQL only into the node's folder");
        }

        var settings = isFile
            ? JournalSettings.InFolder(dataDirectory) with
            {
                Provider = provider ?? standard,
                IsFileOfSqlPlugin = provider is not null,
                IsSegments = database == "segments" && provider is null,
                Earlier = moveFrom is null ? null : new(JournalSettings.PostgreSql, moveFrom, $"journal_{name.Name}"),
            }
            : new JournalSettings(provider ?? standard, connectionString ?? string.Empty, $"journal_{name.Name}");
        if (settings.IsQuotedTable && standard != JournalSettings.PostgreSql)
        {
            reader.Refuse("database", database, "needs names of members in small letters, digits and '_', which its tables are named by");
        }

        return settings;
    }

    private static SnapshotSettings ReadSnapshot(SettingsReader reader) =>
        new(reader.Integer("entries", 1, 1_000_000_000), reader.Size("bytes", 1024, 1L << 40));

    private static RequestSettings ReadRequests(SettingsReader reader) => new(
        reader.Duration("timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(5)),
        (int)reader.Size("max-bytes", 1024, 64 << 20),
        reader.Integer("max-waiting", 1, 1_000_000),
        reader.Size("max-waiting-bytes", 1 << 20, 16L << 30),
        reader.Integer("max-operations", 1, 100_000))
    {
        // Clients assume 100 streams until they have read the node's limit.
        MaxStreams = reader.Integer("max-streams", 100, 100_000),
    };

    private static LogSettings ReadLog(SettingsReader reader)
    {
        var settings = new LogSettings(reader.OneOf("level", "DEBUG", "INFO", "WARNING", "ERROR"), reader.OptionalText("file"));
        if (settings.File is { } file && !SettingsReader.IsPath(file))
        {
            reader.Refuse("file", file, "must be a path");
        }

        return settings;
    }
}
