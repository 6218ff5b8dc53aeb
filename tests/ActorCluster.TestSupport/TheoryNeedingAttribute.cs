using Xunit;

namespace ActorCluster.TestSupport;

/// <summary>A theory that needs a certain system or an outside program: see <see cref="FactNeedingAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class TheoryNeedingAttribute : TheoryAttribute, INeedsProgram
{
    private readonly string _program;

    public TheoryNeedingAttribute(string program, params string[] otherPrograms)
    {
        _program = program;
        OtherPrograms = otherPrograms;
        Skip = otherPrograms.Prepend(program).Select(ForeignProgram.WhyUnusable).FirstOrDefault(reason => reason is not null);
    }

    public IReadOnlyList<string> OtherPrograms { get; }

    public string ProgramFor(object?[] arguments) => _program;
}
