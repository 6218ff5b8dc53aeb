using System.CommandLine;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;
using Akka.Configuration;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster member repair</c>: on the machine of a stopped node whose data must not be used.</summary>
internal static class RepairCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "The member, whose node does not run" };
        var config = new Option<string>("--config") { Description = "The HOCON file that its node is started with", Required = true };
        var data = new Option<string?>("--data") { Description = "The data directory that its node is started with" };
        var endpoints = new Option<string?>("--endpoints", "-e") { Description = "Client addresses of other members, comma-separated. Default: those in the file" };
        var command = new Command("repair", "Replaces a member's damaged, lost or outdated data from the others; run it on that member's machine") { name, config, data, endpoints };
        var login = new CredentialOptions(command);
        return command.Running((parsed, cancellation) =>
        {
            var loaded = ConfigFile.Load(parsed.GetValue(config)!);
            loaded = NodeCommand.WithData(loaded, parsed.GetValue(data));
            var self = new NodeId(parsed.GetValue(name)!);
            var settings = NodeSettings.Read(NodeEnvironment.OfProcess.WithMembers(loaded, self), self);
            var credentials = login.Read(parsed, settings.Tls.Clients?.Handshakes());
            return RunAsync(settings, credentials, parsed.GetValue(endpoints), parsed.GetValue(config)!, cancellation);
        });
    }

    private static async Task<int> RunAsync(
        NodeSettings settings, Credentials credentials, string? endpoints, string file, CancellationToken cancellation)
    {
        if (WhyNot(settings, file) is { } reason) return CommandRun.Fail(ExitCodes.Refused, reason);
        var others = endpoints is not null
            ? Endpoints.Parse(endpoints)
            : [.. settings.Members.Where(member => member.Name != settings.Name).Select(member => member.Client).Union(settings.Join).Select(client => client.ToString())];
        using var stopped = OfflineDataDirectory.Take(settings);
        var (runs, staysLearner) = await MemberRepair.AdmitAgainAsync(settings, others, credentials, cancellation);
        if (runs is not null) return CommandRun.Fail(ExitCodes.Refused, runs);
        string? aside;
        try
        {
            aside = stopped.PutAside(DateTimeOffset.UtcNow);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return CommandRun.Fail(ExitCodes.Failed, $"{settings.Name} is a new member now, but its old data cannot be moved out of {settings.DataDirectory}: {e.Message} Repeat this command once they can");
        }

        Stdio.Out.WriteLine(staysLearner
            ? $"{settings.Name} has no data now, and stays a learner."
            : $"{settings.Name} is a learner without data now, and votes again as soon as it has caught up.");
        Stdio.Out.WriteLine(aside is null ? $"There was no old data in {settings.DataDirectory}." : $"Its old data is in {aside}; delete that once you know that the cluster lacks no write.");
        Stdio.Out.WriteLine(endpoints is null
            ? "Start its node as always, for example:"
            : "Start its node; it needs --join once, unless its file names a present member:");
        var join = endpoints is null ? "" : $" --join {ShellWord.Of(string.Join(',', others.Select(Endpoints.HostAndPort)))}";
        var data = ShellWord.Of(Path.GetDirectoryName(settings.DataDirectory)!);
        Stdio.Out.WriteLine($"  actorcluster node --config {ShellWord.Of(file)} --name {settings.Name} --data {data}{join}");
        return ExitCodes.Ok;
    }

    /// <summary>Why this cannot be repaired from others, or not by this program; null where it can.</summary>
    private static string? WhyNot(NodeSettings settings, string file)
    {
        if (settings.Members.Count == 1 && settings.Join.Count == 0)
        {
            return $"{file} names nobody but {settings.Name}. Where it is the only member there is nobody to get anything from: bring back a copy of its data. "
                + $"Where it was added to a cluster, first say in the file where that is, or it would begin a cluster of its own: actorcluster.join = [\"HOST:PORT\"]. Nothing was changed";
        }

        return settings.Journal.IsFile
            ? null
            : $"{settings.Name} keeps its journal in {settings.Journal.Provider}, which this command does not touch; nothing was changed. With its node stopped: actorcluster member remove {settings.Name}; "
                + $"save the table {settings.Journal.Table} and drop it; move {settings.DataDirectory} away; "
                + $"actorcluster member add {settings.Name} --remoting {settings.Self.Remoting} --client {settings.Self.Client} --http {settings.Self.Http}; then start it as always";
    }
}
