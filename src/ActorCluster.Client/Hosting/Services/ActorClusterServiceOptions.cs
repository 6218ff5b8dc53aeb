using System.Globalization;
using System.Reflection;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Messages;
using Microsoft.Extensions.Configuration;

namespace ActorCluster.Hosting;

/// <summary>The settings of a service that <c>AddActorClusterService</c> declares.</summary>
public sealed class ActorClusterServiceOptions
{
    /// <summary>The setting that names a cluster which the host's databases may take for their own.</summary>
    internal const string AdoptCluster = "AdoptCluster";

    /// <summary>The version that operators see for this instance. By default it is the entry assembly's informational version.</summary>
    public string Build { get; set; } =
        Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";

    /// <summary>
    /// An instance loses its work when none of its calls have arrived for this time, not counting outages of the cluster. From 10 seconds
    /// to a day; 30 seconds by default.
    /// </summary>
    public TimeSpan SilenceTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a stopping instance is unready but still takes requests, so that a load balancer can notice; zero by default. It counts
    /// toward the host's <c>ShutdownTimeout</c>. The host's setting <c>ActorClusterService:UnreadyDelay</c> overrides it.
    /// </summary>
    public TimeSpan UnreadyDelay { get; set; }

    /// <summary>
    /// How long a stopping instance waits for its requests before its handlers and activities begin to stop; 5 seconds by default. The
    /// host's setting <c>ActorClusterService:RequestGrace</c> overrides it.
    /// </summary>
    public TimeSpan RequestGrace { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The cluster warns if fewer instances have worked for 15 seconds. From 1, the default, to 1000. Leave room for the instances that a
    /// deployment replaces. The host's setting <c>ActorClusterService:MinInstances</c> overrides it.
    /// </summary>
    public int MinInstances { get; set; } = 1;

    /// <summary>
    /// How long the completed and canceled instances of this service's workflows stay, also those that have ended already. From a minute to
    /// 100 years. Null, the default, leaves them to the nodes' <c>keep-ended</c>. An instance stays longer while it has a problem, an open
    /// activity or a running child. The ID of an instance that is gone can be started again.
    /// </summary>
    public TimeSpan? KeepCompletedWorkflows { get; set; }

    /// <summary>
    /// The folder for this instance's local tables, absolute or relative to the content root. No other instance may use it. A host with an
    /// embedded node keeps them in the node's folder instead. The host's setting <c>ActorClusterService:TablesFolder</c> overrides it.
    /// </summary>
    public string? TablesFolder { get; set; }

    internal List<NameAgreement> Agreements { get; } = [];

    internal HashSet<string> Changes { get; } = [];

    /// <summary>
    /// Declares that a change of the service's contract is intended, such as a removed member. The start or the check refuses all but
    /// additions, and prints this call. It converts no data: a stored value that no longer fits reads as its member's default. Remove the
    /// call once the build has run everywhere.
    /// </summary>
    /// <param name="change">The text from the refusal.</param>
    /// <exception cref="ArgumentException">The text is empty.</exception>
    public ActorClusterServiceOptions AcceptChange(string change)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(change);
        Changes.Add(change);
        return this;
    }

    /// <summary>Lets this service serve names that another one owns. Each event or call then goes to either of the two.</summary>
    /// <param name="with">The other service.</param>
    /// <param name="names">Groups, tasks, topics and schedules. Without any, it shares all names that both have.</param>
    /// <exception cref="ArgumentException">A name is empty or invalid.</exception>
    public ActorClusterServiceOptions Share(string with, params string[] names) => Agree(with, isTakeover: false, names);

    /// <summary>Makes this service the owner of names that another one owns. The other service is then refused them.</summary>
    /// <param name="from">The other service.</param>
    /// <param name="names">Groups, tasks, topics and schedules. Without any, it takes all names that both have.</param>
    /// <exception cref="ArgumentException">A name is empty or invalid.</exception>
    public ActorClusterServiceOptions TakeOver(string from, params string[] names) => Agree(from, isTakeover: true, names);

    internal static bool IsNameCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_';

    internal static void CheckName(string name)
    {
        const int MaxLength = 100;
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is 0 or > MaxLength || !char.IsAsciiLetterOrDigit(name[0]) || !name.All(IsNameCharacter))
        {
            throw new ArgumentException(
                $"service '{name}': a name has 1 to {MaxLength} ASCII letters, digits and . - _, and begins with a letter or digit",
                nameof(name));
        }
    }

    internal void Validate()
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(Build);
        ArgumentOutOfRangeException.ThrowIfLessThan(SilenceTimeout, TimeSpan.FromMilliseconds(InstanceReport.MinSilenceTimeoutMs));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SilenceTimeout, TimeSpan.FromMilliseconds(InstanceReport.MaxSilenceTimeoutMs));
        ArgumentOutOfRangeException.ThrowIfLessThan(UnreadyDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(UnreadyDelay, TimeSpan.FromHours(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(RequestGrace, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(RequestGrace, TimeSpan.FromHours(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(MinInstances, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MinInstances, InstanceReport.MaxMinInstances);
        if (KeepCompletedWorkflows is { TotalMilliseconds: < WorkerIdentity.MinKeepCompletedMs or > WorkerIdentity.MaxKeepCompletedMs })
        {
            throw new ArgumentOutOfRangeException(nameof(KeepCompletedWorkflows), KeepCompletedWorkflows, "give a minute to 100 years");
        }
    }

    /// <summary>Takes the settings that depend on the platform, and not on the code.</summary>
    /// <exception cref="FormatException">A setting is unknown or invalid.</exception>
    internal ActorClusterServiceOptions With(IConfiguration? host)
    {
        foreach (var setting in host?.GetSection("ActorClusterService").GetChildren() ?? [])
        {
            Take(setting);
        }

        Validate();
        return this;
    }

    private void Take(IConfigurationSection setting)
    {
        var value = setting.Value ?? "";
        if (Is(nameof(UnreadyDelay)))
        {
            UnreadyDelay = ClientConfiguration.ParseTime(setting.Path, value);
        }
        else if (Is(nameof(RequestGrace)))
        {
            RequestGrace = ClientConfiguration.ParseTime(setting.Path, value);
        }
        else if (Is(nameof(TablesFolder)))
        {
            TablesFolder = string.IsNullOrWhiteSpace(value) ? null : value;
        }
        else if (Is(AdoptCluster))
        {
            // The host's databases read it, also without a service.
        }
        else if (!Is(nameof(MinInstances)))
        {
            throw new FormatException(
                $"the setting {setting.Path} is unknown; known are {nameof(UnreadyDelay)}, {nameof(RequestGrace)}, "
                + $"{nameof(MinInstances)}, {nameof(TablesFolder)} and {AdoptCluster}");
        }
        else if (int.TryParse(value, CultureInfo.InvariantCulture, out var count))
        {
            MinInstances = count;
        }
        else
        {
            throw new FormatException($"the setting {setting.Path} must be a whole number");
        }

        bool Is(string name) => setting.Key.Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    private ActorClusterServiceOptions Agree(string service, bool isTakeover, string[] names)
    {
        CheckName(service);
        ArgumentNullException.ThrowIfNull(names);
        Array.ForEach(names, name => ArgumentException.ThrowIfNullOrWhiteSpace(name));
        Agreements.Add(new(service, isTakeover, [.. names]));
        return this;
    }
}
