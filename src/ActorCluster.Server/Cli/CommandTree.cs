using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using ActorCluster.Server.Demo;

namespace ActorCluster.Server.Cli;

/// <summary>The command line as a whole.</summary>
internal static class CommandTree
{
    /// <exception cref="FormatException">It is unclear whose option an argument is.</exception>
    public static ParseResult Parse(string[] arguments)
    {
        // By default "@ann" would stand for the content of a file named ann.
        var parsed = Create().Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Action is HelpAction && !arguments.Intersect(["--help", "-h", "-?"]).Any())
        {
            // "/h" and "-hello" are data if the command can take them as arguments.
            var withoutBundles = new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false };
            var asData = Create(new HelpOption("--help") { Recursive = true }).Parse(arguments, withoutBundles);
            return asData.Errors.Count == 0 ? asData : parsed;
        }

        return parsed.Action is HelpAction && parsed.CommandResult.Children.OfType<ArgumentResult>()
            .Any(given => given is { Argument.Name: LockCommand.ProgramArgument, Tokens.Count: > 0 })
            ? throw new FormatException("put -- before a program that has options")
            : parsed;
    }

    public static Command Create() => Create(new HelpOption { Recursive = true });

    private static Command Create(HelpOption help) =>
        new(
            "actorcluster",
            "ActorCluster: a strongly consistent, event-driven data platform. 'actorcluster up' starts a cluster on this machine.")
        {
            help,
            new VersionOption(),
            UpCommand.Create(),
            NodeCommand.Create(),
            KvCommand.Create(),
            LeaseCommand.Create(),
            LockCommand.Create(),
            ElectCommand.Create(),
            RegisterCommand.Create(),
            StatusCommand.Create(),
            LeaderCommand.Create(),
            MemberCommand.Create(),
            SnapshotCommand.Create(),
            UserCommand.Create(),
            RoleCommand.Create(),
            AuthCommand.Create(),
            PublishCommand.Create(),
            SubscribeCommand.Create(),
            TopicCommand.Create(),
            GroupCommand.Create(),
            SagaCommand.Create(),
            BreakerCommand.Create(),
            ReadModelCommand.Create(),
            QueryCommand.Create(),
            SharedCommand.Create(),
            CheckCommand.Create(),
            DemoCommand.Create(),
            DemoServiceCommand.Create(),
        };
}
