using ActorCluster.ReadModels;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

public sealed class MissingRetractTests
{
    [Theory]
    [InlineData(ProjectionSource.Keys, typeof(Projection<int>), true)]
    [InlineData(ProjectionSource.Sagas, typeof(Hiding), true)]
    [InlineData(ProjectionSource.Topic, typeof(Projection<int>), false)]
    [InlineData(ProjectionSource.Keys, typeof(Overriding), false)]
    [InlineData(ProjectionSource.Keys, typeof(Inheriting), false)]
    public void A_class_on_keys_or_sagas_is_warned_unless_it_overrides_Retract(ProjectionSource source, Type type, bool isWarned) =>
        Assert.Equal(isWarned, new ProjectionClass(new("m", source, "s"), _ => { }).CheckedAs(type).Warning is not null);

    private abstract class Overriding : Projection<int>
    {
        protected override void Retract(ProjectedEvent<int> previous, ProjectionTables tables)
        {
        }
    }

    private abstract class Inheriting : Overriding;

    private abstract class Hiding : Projection<int>
    {
        protected new virtual void Retract(ProjectedEvent<int> previous, ProjectionTables tables)
        {
        }
    }
}
