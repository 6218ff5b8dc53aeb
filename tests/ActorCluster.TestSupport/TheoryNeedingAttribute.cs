using Xunit;

namespace ActorCluster.TestSupport;

/// <summary>A theory that needs a certain system or an outside program: see <see cref="FactNeedingAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class TheoryNeedingAttribute : TheoryAttribute, INeedsProgram
{
    private readonly string _program;

    public TheoryNeedingAttribute(string program) => (_program, Skip) = (program, ForeignProgram.WhyUnusable(program));

    public string ProgramFor(object?[] arguments) => _program;
}
