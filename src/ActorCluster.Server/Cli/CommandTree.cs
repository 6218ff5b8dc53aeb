using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using ActorCluster.Server.Cli.Administration;
using ActorCluster.Server.Cli.Archive;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Cli.Keys;
using ActorCluster.Server.Cli.Sagas;
using ActorCluster.Server.Cli.Security;
using ActorCluster.Server.Cli.Workflows;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary>The command line as a whole.</summary>
internal static class CommandTree
{
    /// <summary>The commands by name, in the order of the help.</summary>
    private static readonly OrderedDictionary<string, Func<Command>> Commands = new()
    {
        ["up"] = UpCommand.Create,
        ["init"] = InitCommand.Create,
        ["node"] = NodeCommand.Create,
        ["kv"] = KvCommand.Create,
        ["lease"] = LeaseCommand.Create,
        ["lock"] = LockCommand.Create,
        ["elect"] = LockCommand.Elect,
        ["register"] = RegisterCommand.Create,
        ["status"] = StatusCommand.Create,
        ["leader"] = LeaderCommand.Create,
        ["alarm"] = AlarmCommand.Create,
        ["loss"] = LossCommand.Create,
        ["time"] = TimeCommand.Create,
        ["pause"] = PauseCommands.Pause,
        ["resume"] = PauseCommands.Resume,
        ["member"] = MemberCommand.Create,
        ["space"] = SpaceCommand.Create,
        ["snapshot"] = SnapshotCommand.Create,
        ["archive"] = ArchiveCommand.Create,
        ["user"] = UserCommand.Create,
        ["role"] = RoleCommand.Create,
        ["auth"] = AuthCommand.Create,
        ["certificates"] = SecurityCommands.Certificates,
        ["audit"] = AuditCommand.Create,
        ["publish"] = PublishCommand.Create,
        ["subscribe"] = SubscribeCommand.Create,
        ["topic"] = TopicCommand.Create,
        ["group"] = GroupCommand.Create,
        ["forward"] = TopicSpaceCommands.Forward,
        ["stream"] = StreamCommand.Create,
        ["service"] = ServiceCommand.Create,
        ["table"] = TableCommand.Create,
        ["saga"] = SagaCommand.Create,
        ["workflow"] = WorkflowCommand.Create,
        ["explain"] = ExplainCommand.Create,
        ["schedule"] = ScheduleCommand.Create,
        ["breaker"] = BreakerCommand.Create,
        ["readmodel"] = ReadModelCommand.Create,
        ["query"] = QueryCommand.Create,
        ["shared"] = SharedCommand.Create,
        ["check"] = CheckCommand.Create,
        ["demo"] = DemoCommand.Create,
        ["demo-service"] = DemoCommand.Service,
    };

    /// <summary>Runs a command line with the streams of <see cref="Stdio"/>, and returns its exit code.</summary>
    public static Task<int> RunAsync(string[] arguments, CancellationToken cancellation) => CommandRun.GuardAsync(async () =>
    {
        ArgumentTexts.Check(arguments);
        var parsed = Parse(arguments);
        foreach (var warning in MistypedOptions.Warnings(parsed))
        {
            Stdio.Error.WriteLine(warning);
        }

        var invocation = new InvocationConfiguration
        {
            ProcessTerminationTimeout = null,
            EnableDefaultExceptionHandler = false,
            Error = Stdio.Error,

            // A script must not take the help after a wrong argument for the command's result.
            Output = parsed.Errors.Count > 0 ? Stdio.Error : Stdio.Out,
        };
        var exitCode = await parsed.InvokeAsync(invocation, cancellation);

        // What is wrong with the arguments is printed by then, and nothing was tried.
        return parsed.Errors.Count > 0 ? ExitCodes.Refused : exitCode;
    });

    /// <exception cref="FormatException">It is unclear whose option an argument is, or a word is in the wrong place.</exception>
    public static ParseResult Parse(string[] arguments)
    {
        // By default "@ann" would stand for the content of a file named ann.
        var parsed = Create(new HelpOption { Recursive = true }, arguments.FirstOrDefault())
            .Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0 && MisplacedWords.AsHelp(parsed, arguments) is { } help)
        {
            return Parse(help);
        }

        if (parsed.Errors.Count > 0 && MisplacedWords.Advice(parsed, arguments) is { } advice)
        {
            throw new FormatException(advice);
        }

        if (parsed.Action is HelpAction && !arguments.Intersect(["--help", "-h", "-?"]).Any())
        {
            // "/h" and "-hello" are data if the command can take them as arguments.
            var withoutBundles = new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false };
            var asData = Create(new HelpOption("--help") { Recursive = true }, arguments.FirstOrDefault()).Parse(arguments, withoutBundles);
            return asData.Errors.Count == 0 ? asData : parsed;
        }

        return parsed.Action is HelpAction && parsed.CommandResult.Children.OfType<ArgumentResult>()
            .Any(given => given is { Argument.Name: LockCommand.ProgramArgument, Tokens.Count: > 0 })
            ? throw new FormatException("put -- before a program that has options")
            : parsed;
    }

    public static Command Create() => Create(new HelpOption { Recursive = true }, null);

    /// <summary>Creates only the command that the first argument names, if it names one: all of them take 50 ms.</summary>
    private static Command Create(HelpOption help, string? firstArgument)
    {
        var program = new Command(
            "actorcluster",
            "ActorCluster: a strongly consistent, event-driven data platform. 'actorcluster up' starts a cluster on this machine.")
        {
            help,
            new VersionOption { Action = new VersionAction() },
        };

        // Commands share static options, and adding an option to a command changes the option.
        lock (Commands)
        {
            foreach (var create in Commands.TryGetValue(firstArgument ?? "", out var named) ? [named] : Commands.Values.ToArray())
            {
                program.Add(create());
            }
        }

        return program;
    }
}
